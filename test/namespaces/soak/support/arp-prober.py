"""Sends ARP requests. Each line of standard input lists IPv4 addresses; each line of standard output
is a JSON object that maps those addresses to the MAC addresses that replied.

    arp-prober.py INTERFACE OWN-ADDRESS
"""
import json, socket, sys, time

interface, own = sys.argv[1], socket.inet_aton(sys.argv[2])
wire = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(0x0806))
wire.setsockopt(socket.SOL_SOCKET, 33, 8 << 20)  # SO_RCVBUFFORCE: all may answer at once.
wire.bind((interface, 0x0806))
mac = wire.getsockname()[4]


def collect_replies(answers, until):
    """Collects replies until the deadline, or until 60 ms of silence once every address has a reply."""
    while (left := until - time.monotonic()) > 0:
        silent = all(answers.values())
        wire.settimeout(min(left, 0.06) if silent else left)
        try:
            frame = wire.recv(128)
        except (socket.timeout, BlockingIOError):
            if silent:
                return
            continue
        if len(frame) < 42 or frame[20:22] != b"\0\2" or frame[0:6] != mac:
            continue
        address = socket.inet_ntoa(frame[28:32])
        if address in answers:
            answers[address].add(frame[22:28].hex(":"))


for line in sys.stdin:
    answers = {address: set() for address in line.split()}
    wire.setblocking(False)
    try:
        while True:
            wire.recv(128)
    except BlockingIOError:
        pass
    for i, address in enumerate(answers):
        request = b"\0\1\x08\0\6\4\0\1" + mac + own + bytes(6) + socket.inet_aton(address)
        wire.settimeout(1)
        wire.send(b"\xff" * 6 + mac + b"\x08\x06" + request)
        if i % 50 == 49:
            collect_replies(answers, time.monotonic() + 0.005)
    collect_replies(answers, time.monotonic() + 0.5)
    print(json.dumps({address: sorted(found) for address, found in answers.items()}), flush=True)
