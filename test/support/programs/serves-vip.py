# serves-vip.py VIP: prints the time, every 20 ms, at which a datagram of this host to the VIP reaches this host.
import os
import select
import socket
import sys
import time

server = socket.socket(type=socket.SOCK_DGRAM)
server.bind(('', 7000))
client = socket.socket(type=socket.SOCK_DGRAM)
client.setblocking(False)
token = os.urandom(8)
while True:
    try:
        client.sendto(token, (sys.argv[1], 7000))
    except OSError:
        pass
    while select.select([server], [], [], 0)[0]:
        if server.recv(8) == token:
            print(f'{1000 * time.time():.0f}')
    time.sleep(0.02)
