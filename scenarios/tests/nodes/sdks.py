"""Asks each API in each way. The SDKs check every reply against their own types."""

import json
from collections.abc import Callable
from typing import Any

import anthropic
import openai
import pydantic

TEXT = "Grüße from a simulated model"
SCHEMA = {"type": "object", "properties": {"order": {"type": "integer"}}}
ARGUMENTS = {"order": 7}
HELLO: Any = [{"role": "user", "content": "hello"}]
REFUND: Any = [{"role": "user", "content": "refund"}]

gpt: Any = openai.OpenAI(max_retries=0, _strict_response_validation=True)
claude: Any = anthropic.Anthropic(max_retries=0, _strict_response_validation=True)


class Vote(pydantic.BaseModel):
    approves: bool


def refused(call: Callable[[], object], kind: type[Any]) -> Any:
    try:
        call()
    except kind as error:
        return error
    raise AssertionError(f"no {kind}")


def errors() -> None:
    limited = refused(lambda: gpt.chat.completions.create(model="m", messages=HELLO), openai.RateLimitError)
    assert (limited.code, limited.response.headers["retry-after"]) == ("rate_limit_exceeded", "20")
    refused(lambda: claude.messages.create(model="m", max_tokens=99, messages=HELLO), anthropic.OverloadedError)
    refused(lambda: gpt.chat.completions.create(model="m", messages=[]), openai.BadRequestError)


def chat() -> None:
    whole = gpt.chat.completions.create(model="m", messages=HELLO)
    assert whole.choices[0].message.content == TEXT and whole._request_id
    with gpt.chat.completions.stream(model="m", messages=HELLO, stream_options={"include_usage": True}) as stream:
        final = stream.get_final_completion()
        assert final.choices[0].message.content == TEXT and final.usage.total_tokens > 0
    assert gpt.chat.completions.create(model="m", messages=HELLO, max_tokens=2).choices[0].finish_reason == "length"

    tools = [{"type": "function", "function": {"name": "refund", "parameters": SCHEMA, "strict": True}}]
    with gpt.chat.completions.stream(model="m", messages=REFUND, tools=tools) as stream:
        streamed = stream.get_final_completion()
    for reply in (streamed, gpt.chat.completions.create(model="m", messages=REFUND, tools=tools)):
        assert json.loads(reply.choices[0].message.tool_calls[0].function.arguments) == ARGUMENTS
    assert gpt.chat.completions.parse(model="m", messages=REFUND, response_format=Vote).choices[0].message.parsed


def responses() -> None:
    assert gpt.responses.create(model="m", input="hello").output_text == TEXT
    with gpt.responses.stream(model="m", input=HELLO) as stream:
        assert "".join(event.delta for event in stream if event.type == "response.output_text.delta") == TEXT
        assert stream.get_final_response().output_text == TEXT

    tools = [{"type": "function", "name": "refund", "parameters": SCHEMA, "strict": False}]
    with gpt.responses.stream(model="m", input="refund", tools=tools) as stream:
        streamed = stream.get_final_response()
    for reply in (streamed, gpt.responses.create(model="m", input="refund", tools=tools)):
        assert json.loads(reply.output[0].arguments) == ARGUMENTS
    assert gpt.responses.parse(model="m", input="vote", text_format=Vote).output_parsed


def messages() -> None:
    usual = {"model": "m", "max_tokens": 99}
    whole = claude.messages.create(messages=HELLO, **usual)
    assert whole.content[0].text == TEXT and whole._request_id
    with claude.messages.stream(messages=HELLO, **usual) as stream:
        assert "".join(stream.text_stream) == TEXT

    tools = [{"name": "refund", "input_schema": SCHEMA}]
    with claude.messages.stream(messages=REFUND, tools=tools, **usual) as stream:
        streamed = stream.get_final_message()
    for reply in (streamed, claude.messages.create(messages=REFUND, tools=tools, **usual)):
        assert (reply.stop_reason, reply.content[0].input) == ("tool_use", ARGUMENTS)
    assert claude.messages.parse(messages=REFUND, output_format=Vote, **usual).parsed_output


errors()
chat()
responses()
messages()
