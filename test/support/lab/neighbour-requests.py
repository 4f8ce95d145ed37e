"""Sends one ARP request or neighbour solicitation for each input line, and prints a line with the source MAC address of each reply.

    neighbour-requests.py INTERFACE OWN-IPV4 OWN-IPV6

An input line is "KIND ADDRESS MAC WAIT-MS". KIND is broadcast (multicast for IPv6), unicast (to MAC) or probe (duplicate address
detection). WAIT-MS is the timeout for the first reply.
"""
import select, socket, struct, sys, time

ARP, IPV6, ALL_PROTOCOLS = b"\x08\x06", b"\x86\xdd", 3
SECOND_REPLY_SECONDS = 0.5

interface, own4, own6 = sys.argv[1], socket.inet_aton(sys.argv[2]), socket.inet_pton(socket.AF_INET6, sys.argv[3])
wire = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ALL_PROTOCOLS))
wire.bind((interface, ALL_PROTOCOLS))
mac = wire.getsockname()[4]


def arp(kind, address, peer):
    """Returns the request, and a predicate for its replies."""
    target = socket.inet_aton(address)
    sender = bytes(4) if kind == "probe" else own4
    destination = peer if kind == "unicast" else b"\xff" * 6
    request = destination + mac + ARP + b"\0\1\x08\0\6\4\0\1" + mac + sender + bytes(6) + target
    return request, lambda frame: frame[12:14] == ARP and frame[20:22] == b"\0\2" and frame[28:32] == target and frame[38:42] == sender


def ndp(kind, address, peer):
    """Returns the solicitation, and a predicate for its replies. The reply to a probe looks like an unsolicited advertisement."""
    target = socket.inet_pton(socket.AF_INET6, address)
    group = socket.inet_pton(socket.AF_INET6, "ff02::1:ff00:0")[:13] + target[13:]
    source, option = (bytes(16), b"") if kind == "probe" else (own6, b"\1\1" + mac)
    destination, destination_mac = (target, peer) if kind == "unicast" else (group, b"\x33\x33" + group[12:])
    body = bytes(4) + target + option
    length = 4 + len(body)
    summed = source + destination + struct.pack("!IIBBH", length, socket.IPPROTO_ICMPV6, 135, 0, 0) + body
    checksum = -int.from_bytes(summed, "big") % 0xFFFF
    header = struct.pack("!IHBB", 6 << 28, length, socket.IPPROTO_ICMPV6, 255) + source + destination
    request = destination_mac + mac + IPV6 + header + struct.pack("!BBH", 135, 0, checksum) + body
    reply_to = socket.inet_pton(socket.AF_INET6, "ff02::1") if kind == "probe" else own6
    return request, lambda frame: frame[12:14] == IPV6 and frame[38:55] == reply_to + b"\x88" and frame[62:78] == target


def receive(seconds):
    return wire.recv(2048) if select.select([wire], [], [], max(0, seconds))[0] else None


for line in sys.stdin:
    kind, address, peer, wait_ms = line.split()
    request, is_reply = (ndp if ":" in address else arp)(kind, address, bytes.fromhex(peer.replace(":", "")))
    while receive(0):
        pass  # Discards the frames from before this request.
    wire.send(request)
    end = time.monotonic() + float(wait_ms) / 1000
    replies = []
    while frame := receive(end - time.monotonic()):
        if is_reply(frame):
            replies.append(frame[6:12].hex(":"))
            if len(replies) == 1:
                end = time.monotonic() + SECOND_REPLY_SECONDS
    print(*replies, flush=True)
