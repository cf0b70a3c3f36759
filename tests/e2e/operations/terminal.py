"""Prints the name of a terminal on which the answer y is always waiting, until it is ended."""
import os
import select
import time

keyboard, terminal = os.openpty()
print(os.ttyname(terminal), flush=True)
while True:
    if not select.select([terminal], [], [], 0)[0]:
        os.write(keyboard, b"y\n")
    if select.select([keyboard], [], [], 0)[0]:
        os.read(keyboard, 4096)  # the echo
    time.sleep(0.1)
