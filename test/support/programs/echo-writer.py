"""echo-writer.py HOST PORT: writes on one connection every 20 ms. Prints "ack" for each reply, and the error that ends it."""
import socket
import sys
import time

connection = socket.create_connection((sys.argv[1], int(sys.argv[2])), timeout=120)
try:
    while connection.send(b"w") and connection.recv(1):
        print("ack", flush=True)
        time.sleep(0.02)
except OSError as error:
    print(type(error).__name__)
