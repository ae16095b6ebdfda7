"""Five agents vote. The bug: one failed call ends the whole vote."""

import asyncio
import collections
import sys

import anthropic

IS_FIXED = sys.argv[1:] == ["fixed"]


async def ballot(client: anthropic.AsyncAnthropic) -> str:
    reply = await client.messages.create(
        model="voter", max_tokens=9, messages=[{"role": "user", "content": "React or Vue?"}]
    )
    return "".join(block.text for block in reply.content if block.type == "text")


async def main() -> None:
    client = anthropic.AsyncAnthropic(timeout=60)
    replies = await asyncio.gather(*(ballot(client) for _ in range(5)), return_exceptions=IS_FIXED)
    ballots = collections.Counter(reply for reply in replies if reply in ("React", "Vue"))
    if not ballots:
        sys.exit("nobody has voted")
    print("decided", ballots.most_common(1)[0][0])


asyncio.run(main())
