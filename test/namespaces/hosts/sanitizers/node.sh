#!/bin/sh
# Starts Node with the AddressSanitizer runtime, which must be the first library that a process loads.
LD_PRELOAD=$SANITIZER_RUNTIME exec "$SANITIZED_NODE" "$@"
