"""Asks each API in each way. The SDKs check every reply against their own types."""

import datetime
import json
import time
import uuid
from collections.abc import Callable
from typing import Any, Literal

import anthropic
import jsonschema
import openai
import pydantic

TEXT = "Grüße from a simulated model"
SCHEMA: Any = {"type": "object", "properties": {"order": {"type": "integer"}}, "required": ["order"]}
SCHEMA["additionalProperties"] = False
ARGUMENTS = {"order": 7}
HELLO: Any = [{"role": "user", "content": "hello"}]
REFUND: Any = [{"role": "user", "content": "refund"}]

gpt: Any = openai.OpenAI(max_retries=0, _strict_response_validation=True)
claude: Any = anthropic.Anthropic(max_retries=0, _strict_response_validation=True)


class Vote(pydantic.BaseModel):
    approves: bool


class Case(pydantic.BaseModel):
    """It has each kind of constraint that strict schemas allow."""

    due: datetime.date
    at: datetime.datetime
    id: uuid.UUID
    grade: str = pydantic.Field(pattern=r"^[B-D]\d{2}(-x)?$")
    code: str = pydantic.Field(min_length=9, max_length=9)
    share: float = pydantic.Field(gt=0.25, lt=0.5)
    count: int = pydantic.Field(gt=7, multiple_of=5)
    kind: Literal["a", "b"] | None
    votes: list[Vote] = pydantic.Field(min_length=2)
    parts: "list[Case]"


def refused(call: Callable[[], object], kind: type[Any]) -> Any:
    try:
        call()
    except kind as error:
        return error
    raise AssertionError(f"no {kind}")


def errors() -> None:
    limited = refused(lambda: gpt.chat.completions.create(model="m", messages=HELLO), openai.RateLimitError)
    assert (limited.code, limited.response.headers["retry-after"]) == ("rate_limit_exceeded", "20")
    time.sleep(20)
    refused(lambda: claude.messages.create(model="m", max_tokens=99, messages=HELLO), anthropic.OverloadedError)
    refused(lambda: gpt.chat.completions.create(model="m", messages=[]), openai.BadRequestError)

    long = [{"role": "user", "content": "word " * 200_000}]
    error = refused(lambda: gpt.chat.completions.create(model="m", messages=long), openai.BadRequestError)
    assert error.code == "context_length_exceeded"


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


def settings() -> None:
    assert len(gpt.chat.completions.create(model="m", messages=HELLO, n=3, temperature=2).choices) == 3
    stopped = gpt.chat.completions.create(model="m", messages=HELLO, stop=" from")
    assert stopped.choices[0].message.content == "Grüße"
    stopped = claude.messages.create(model="m", max_tokens=99, messages=HELLO, stop_sequences=["from"])
    assert (stopped.stop_reason, stopped.stop_sequence) == ("stop_sequence", "from")

    tools = [{"type": "function", "function": {"name": "now"}}]
    called = gpt.chat.completions.create(model="m", messages=HELLO, tools=tools, tool_choice="required")
    assert called.choices[0].message.tool_calls[0].function.arguments == "{}"

    text = gpt.chat.completions.parse(model="m", messages=HELLO, response_format=Case).choices[0].message.content
    jsonschema.validate(json.loads(text), Case.model_json_schema(), format_checker=jsonschema.FormatChecker())

    first = gpt.responses.create(model="m", input="hello")
    second = gpt.responses.create(model="m", input="hello", previous_response_id=first.id)
    assert second.usage.input_tokens > first.usage.total_tokens


def lookups() -> None:
    assert [model.id for model in gpt.models.list()] == [model.id for model in claude.models.list()]
    assert claude.messages.count_tokens(model="m", messages=HELLO).input_tokens > 0
    assert gpt.responses.input_tokens.count(model="m", input="hello").input_tokens > 0

    # The SDK asks for packed vectors, which its own types do not allow.
    one, other, same = (it.embedding for it in openai.embeddings.create(model="m", input=["a", "b", "a"]).data)
    assert one == same != other and abs(sum(it * it for it in one) - 1) < 1e-3


errors()
settings()
lookups()
chat()
responses()
messages()
