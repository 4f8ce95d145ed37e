"""Commits rows through a VIP, and prints `TIME SERVER` for each acknowledged commit.

TIME is the kernel's receive time in milliseconds, so a late wake-up does not count. A stalled connection stays open, to catch
a late acknowledgement, while a new connection takes over.
"""
import re
import socket
import struct
import sys
import threading
import time

SO_TIMESTAMP = 29
READY = b"Z\0\0\0\x05I"
active_until = 0


def call(connection, kind, body):
    connection.sendall(kind + struct.pack("!I", 4 + len(body)) + body)
    reply = b""
    while not reply.endswith(READY):
        data, stamps, _, _ = connection.recvmsg(4096, 64)
        if not data:
            raise ConnectionResetError()
        reply += data
    seconds, micros = struct.unpack("ll", stamps[0][2]) if stamps else (time.time(), 0)
    return reply, 1000 * seconds + micros / 1000


def write(connection):
    global active_until
    with connection:
        connection.settimeout(5)
        connection.setsockopt(socket.SOL_SOCKET, SO_TIMESTAMP, 1)
        try:
            call(connection, b"", b"\0\3\0\0user\0postgres\0\0")
            for _ in range(500):
                reply, at = call(connection, b"Q", b"insert into writes default values returning server\0")
                active_until = time.monotonic() + 0.1
                sys.stdout.write(f"{at} {re.search(rb'db-.', reply)[0].decode()}\n")
                time.sleep(0.01)
        except OSError:
            pass


end = time.monotonic() + 1200
while time.monotonic() < end:
    time.sleep(max(0.002, active_until - time.monotonic()))
    if time.monotonic() >= active_until:
        try:
            opened = socket.create_connection((sys.argv[1], 5432), 0.01)
        except OSError:
            continue
        active_until = time.monotonic() + 0.1
        threading.Thread(target=write, args=[opened], daemon=True).start()
