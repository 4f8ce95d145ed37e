"""Sends ARP requests for IPv4 addresses in rounds. Prints a line for each round: its start time (milliseconds of the monotonic clock),
and "ADDRESS=MAC" for each reply.

    arp-watch.py INTERFACE OWN-ADDRESS EVERY-MS ADDRESS...
"""
import os, socket, sys, time

interface, own, every = sys.argv[1], socket.inet_aton(sys.argv[2]), float(sys.argv[3]) / 1000
wire = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(0x0806))
wire.bind((interface, 0x0806))
mac = wire.getsockname()[4]
head = b"\xff" * 6 + mac + b"\x08\x06\0\1\x08\0\6\4\0\1" + mac + own + bytes(6)
requests = [head + socket.inet_aton(address) for address in sys.argv[4:]]
os.nice(-10)  # A stall of this process would look like an outage.

while True:
    begin = time.monotonic()
    for request in requests:
        wire.send(request)
    replies = set()
    while (left := begin + every - time.monotonic()) > 0:
        wire.settimeout(left)
        try:
            frame = wire.recv(128)
        except socket.timeout:
            break
        if frame[0:6] == mac and frame[20:22] == b"\0\2":
            replies.add(f"{socket.inet_ntoa(frame[28:32])}={frame[22:28].hex(':')}")
    print(int(begin * 1000), *replies, flush=True)
