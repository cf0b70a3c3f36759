"""delay.py DEVICE DEVICE MILLISECONDS: creates two TAP devices, and forwards the frames between them
with this delay in each direction. It replaces netem, which some kernels lack."""
import collections
import contextlib
import fcntl
import os
import select
import struct
import sys
import time

TUNSETIFF = 0x400454CA
IFF_TAP = 0x0002
IFF_NO_PI = 0x1000
FRAME_MAX_BYTES = 65536


def open_tap(name):
    device = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TAP | IFF_NO_PI))
    return device


def forward(near, far, delay):
    other = {near: far, far: near}
    frames = collections.deque()
    while True:
        timeout = max(0, frames[0][0] - time.monotonic()) if frames else None
        for device in select.select([near, far], [], [], timeout)[0]:
            frames.append((time.monotonic() + delay, other[device], os.read(device, FRAME_MAX_BYTES)))
        while frames and frames[0][0] <= time.monotonic():
            _, device, frame = frames.popleft()
            with contextlib.suppress(OSError):  # the device is down
                os.write(device, frame)


forward(open_tap(sys.argv[1]), open_tap(sys.argv[2]), int(sys.argv[3]) / 1000)
