#!/usr/bin/env python3
"""A faulty private agent for HOLDFAST_COMMAND. On SQLite, its death frees its locks beside the program."""

import json
import os
import sys

os.environ["HOLDFAST_STORE"] = json.loads(sys.stdin.readline())["store"]
greet = """printf '{"url": "%s", "token": "%s"}\\n' "$HOLDFAST_AGENT" "$HOLDFAST_AGENT_TOKEN"; exec cat"""
os.execvp("holdfast", ["holdfast", "agent", "--", "sh", "-c", greet])
