#!/usr/bin/python3 -IS
"""lock_port.py PORT...: reserves the first of these ports that no other test has reserved, and prints it.

Standard input must be /dev/null, open for writing. The reservation is a lock on the byte with the port's number.
It belongs to the open file, so it lasts until the caller and its children have closed that. Unlike a lock file,
it is shared by all users and leaves nothing behind."""
import fcntl
import os
import struct
import sys

for port in sys.argv[1:]:
    try:
        fcntl.fcntl(0, fcntl.F_OFD_SETLK, struct.pack("hhqqi4x", fcntl.F_WRLCK, os.SEEK_SET, int(port), 1, 0))
    except BlockingIOError:
        continue
    print(port)
    sys.exit(0)
sys.exit(1)
