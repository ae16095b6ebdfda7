"""Checks that an SDK reads the shape of a reply that an incident gives. The arguments are its kind and the API."""

import sys
from typing import Any

import anthropic
import openai

KIND, API = sys.argv[1:]
ASKED: Any = [{"role": "user", "content": "refund"}]
TOOL: dict[str, Any] = {"name": "refund", "parameters": {"type": "object"}, "strict": False}
SHAPES: dict[str, list[str]] = {
    "preamble": ["text", "call"],
    "parallel-calls": ["call", "call"],
    "thinking": ["thinking", "call"],
    "refusal": ["refusal"],
    "stream-error": ["error"],
}
NAMES: dict[str, str] = {"output_text": "text", "function_call": "call", "tool_use": "call", "reasoning": "thinking"}


def chat(is_streamed: bool) -> list[str]:
    client: Any = openai.OpenAI(max_retries=0, _strict_response_validation=True)
    request = {"model": "m", "messages": ASKED, "tools": [{"type": "function", "function": TOOL}]}
    if is_streamed:
        with client.chat.completions.stream(**request) as stream:
            message = stream.get_final_completion().choices[0].message
    else:
        message = client.chat.completions.create(**request).choices[0].message
    texts = [name for name, text in (("text", message.content), ("refusal", message.refusal)) if text]
    return texts + ["call"] * len(message.tool_calls or [])


def responses(is_streamed: bool) -> list[str]:
    client: Any = openai.OpenAI(max_retries=0, _strict_response_validation=True)
    request = {"model": "m", "input": ASKED, "tools": [{"type": "function", **TOOL}]}
    if is_streamed:
        with client.responses.stream(**request) as stream:
            output = stream.get_final_response().output
    else:
        output = client.responses.create(**request).output
    return [item.content[0].type if item.type == "message" else item.type for item in output]


def messages(is_streamed: bool) -> list[str]:
    client: Any = anthropic.Anthropic(max_retries=0, _strict_response_validation=True)
    tools = [{"name": "refund", "input_schema": TOOL["parameters"]}]
    request = {"model": "m", "max_tokens": 99, "messages": ASKED, "tools": tools}
    if is_streamed:
        with client.messages.stream(**request) as stream:
            message = stream.get_final_message()
    else:
        message = client.messages.create(**request)
    return [block.type for block in message.content] or [message.stop_reason]


# The other kinds hit only the first request.
for is_streamed in (True,) if KIND in ("refusal", "stream-error") else (True, False):
    try:
        shape = {"chat": chat, "responses": responses, "messages": messages}[API](is_streamed)
    except (openai.APIError, anthropic.APIStatusError) as error:
        assert "overloaded" in str(error)
        shape = ["error"]
    assert [NAMES.get(name, name) for name in shape] == SHAPES[KIND], shape
print("it has the shape")
