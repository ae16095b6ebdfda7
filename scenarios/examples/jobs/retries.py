"""Summarises a report. The bug: its own retries come on top of those of the SDK."""

import sys
import time

import openai

IS_FIXED = sys.argv[1:] == ["fixed"]
client = openai.OpenAI(timeout=30, max_retries=3)


def summarise(text: str) -> str:
    for attempt in range(1 if IS_FIXED else 4):
        try:
            reply = client.chat.completions.create(model="small", messages=[{"role": "user", "content": text}])
            return reply.choices[0].message.content or ""
        except openai.APIError:
            time.sleep(2**attempt)
    sys.exit("gave up")


print("summary:", summarise("Summarise the report."))
