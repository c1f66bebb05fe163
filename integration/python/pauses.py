"""Queries the gateways in the first argument until its input ends, and prints the longest call in seconds."""

import select
import sys
import time

import jubatus

with jubatus.connect(sys.argv[1], sys.argv[2]) as connection:
    print("connected", flush=True)
    longest = 0.0
    while not select.select([sys.stdin], [], [], 0.001)[0]:
        began = time.monotonic()
        connection.classifier.classify({"text": "lunch"})
        longest = max(longest, time.monotonic() - began)
print(longest)
