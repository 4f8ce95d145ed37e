"""lacking.py FEATURE... -- PROGRAM...: runs a program as if the kernel lacked some features."""

import ctypes
import errno
import os
import platform
import struct
import sys

SOCKET, SETSOCKOPT = {"x86_64": (41, 54), "aarch64": (198, 208)}[platform.machine()]
AF_INET6, SOL_PACKET, PACKET_IGNORE_OUTGOING = 10, 263, 23

# System call, required arguments by position, and the error of a kernel without the feature.
FEATURES = {
    "ipv6": (SOCKET, {0: AF_INET6}, errno.EAFNOSUPPORT),
    "packet-ignore-outgoing": (SETSOCKOPT, {1: SOL_PACKET, 2: PACKET_IGNORE_OUTGOING}, errno.ENOPROTOOPT),
}
LOAD, JUMP_EQUAL, RETURN = 0x20, 0x15, 0x06
ALLOW, FAIL = 0x7FFF0000, 0x00050000
PR_SET_NO_NEW_PRIVS, PR_SET_SECCOMP, SECCOMP_MODE_FILTER = 38, 22, 2


def program(features):
    for name in features:
        number, arguments, error = FEATURES[name]
        # `struct seccomp_data`: the number comes first, the arguments are 8 bytes each from 16 on.
        wanted = [(0, number)] + [(16 + 8 * at, value) for at, value in arguments.items()]
        for left, (offset, value) in zip(range(len(wanted), 0, -1), wanted):
            yield LOAD, 0, 0, offset
            yield JUMP_EQUAL, 0, 2 * left - 1, value
        yield RETURN, 0, 0, FAIL | error
    yield RETURN, 0, 0, ALLOW


split = sys.argv.index("--")
code = [struct.pack("=HBBI", *one) for one in program(sys.argv[1:split])]
instructions = ctypes.create_string_buffer(b"".join(code))
filter_ = struct.pack("@HP", len(code), ctypes.addressof(instructions))
libc = ctypes.CDLL(None, use_errno=True)
for arguments in ((PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), (PR_SET_SECCOMP, SECCOMP_MODE_FILTER, filter_, 0, 0)):
    if libc.prctl(*arguments) != 0:
        sys.exit(f"prctl: {os.strerror(ctypes.get_errno())}")
os.execvp(sys.argv[split + 1], sys.argv[split + 1 :])
