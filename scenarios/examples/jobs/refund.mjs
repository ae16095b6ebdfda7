// A model refunds an order through a tool. The bug: after a lost reply, the refund is sent again without a key.
import OpenAI from "openai";

const isFixed = process.argv[2] === "fixed";
const client = new OpenAI({ timeout: 30_000 });
const parameters = { type: "object", properties: { order: { type: "integer" } } };
const tools = [{ type: "function", function: { name: "refund", parameters } }];

/**
 * @template T
 * @param {() => Promise<T>} action
 * @returns {Promise<T>}
 */
async function retried(action) {
  for (let attempt = 1; ; attempt++) {
    try {
      return await action();
    } catch (error) {
      if (attempt === 4) throw error;
      await new Promise((resolve) => setTimeout(resolve, 1000 * attempt));
    }
  }
}

/** @type {{order: number}} */
const { order } = await retried(async () => {
  const messages = [{ role: "user", content: "Refund order 7." }];
  const reply = await client.chat.completions.create({ model: "support", messages, tools });
  return JSON.parse(reply.choices[0].message.tool_calls[0].function.arguments);
});

await retried(async () => {
  const headers = isFixed ? { "Idempotency-Key": `refund-${order}` } : {};
  const request = { method: "POST", headers, body: JSON.stringify({ order }), signal: AbortSignal.timeout(10_000) };
  const reply = await fetch("http://payments/refunds", request);
  if (!reply.ok) throw new Error(`the payments answered ${reply.status}`);
});
console.log(`refunded order ${order}`);
