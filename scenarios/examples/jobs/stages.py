"""Two reviewers and a chairman share two minutes. The bug: a slow reviewer leaves the chairman nothing."""

import sys
import time

import anthropic

IS_FIXED = sys.argv[1:] == ["fixed"]
client = anthropic.Anthropic(max_retries=0)
end = time.monotonic() + 120


def ask(model: str, text: str, until: float) -> str | None:
    while (left := until - time.monotonic()) > 0:
        try:
            timeout = min(left, 15) if IS_FIXED else left
            reply = client.messages.create(
                model=model, max_tokens=100, messages=[{"role": "user", "content": text}], timeout=timeout
            )
            return "".join(block.text for block in reply.content if block.type == "text")
        except anthropic.APIError:
            time.sleep(1)
    return None


reviews = [ask(model, "Review the change.", time.monotonic() + 25 if IS_FIXED else end) for model in ("one", "two")]
verdict = ask("chairman", f"Sum up: {reviews}", end)
if verdict is None:
    sys.exit("no time was left for the chairman")
print("verdict:", verdict)
