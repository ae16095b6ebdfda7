"use strict";
// The data that an element holds packed: a run, or the rows of a chart.
function unpack(element) {
  const letters = atob(element.textContent.trim()), bytes = new Uint8Array(letters.length);
  for (let i = 0; i < bytes.length; i++) bytes[i] = letters.charCodeAt(i);
  return new Response(new Blob([bytes]).stream().pipeThrough(new DecompressionStream("deflate-raw")));
}

// The theme, and the space–time diagram of the runs that the page holds.
(() => {
  const $ = id => document.getElementById(id);
  const root = document.documentElement;
  const colour = name => getComputedStyle(root).getPropertyValue(name).trim();
  let redraw = () => {};
  $("theme").onclick = () => {
    const dark = root.dataset.theme
      ? root.dataset.theme === "dark"
      : matchMedia("(prefers-color-scheme: dark)").matches;
    root.dataset.theme = dark ? "light" : "dark";
    redraw();
  };
  const stored = [...document.querySelectorAll("script.run")];
  if (!stored.length) return;
  $("viewer").hidden = false;

  const canvas = $("canvas"), pen = canvas.getContext("2d"), stage = $("stage"), detail = $("detail");
  // The kinds of the steps of a trace, and in the second line those of `space_time/kinds.rs`.
  const [BOOT, REQUEST, DELIVER, SEND, LOSE, ALTER, TIMER, DURABLE, INDICATE, LANDMARK, FAULT, VIOLATION,
    REDIRECT, REPEAT, REPORT, MISSED, ROLE, LINE, LOSS, UNTOLD] = Array(20).keys();
  // What stands before the text of a step, unless that says it all.
  const VERBS = {
    [REQUEST]: "is asked", [DELIVER]: "receives", [LOSE]: "loses", [TIMER]: "timer", [DURABLE]: "is durable",
    [INDICATE]: "answers", [LANDMARK]: "event", [FAULT]: "fault:", [VIOLATION]: "violation:", [REDIRECT]: "redirects",
    [REPEAT]: "repeats a stored result, which ends no outage:", [REPORT]: "reports", [ROLE]: "announces",
  };
  // Left of the lanes stand their names, above them the whole run and the faults.
  const LEFT = 84, RIGHT = 12, OVERVIEW = 26, FAULTS = 34, TOP = OVERVIEW + FAULTS + 10, BOTTOM = 24;
  // The height of the lane of answers, which is below those of the nodes.
  const ANSWERS = 26;
  // More messages than this are shown by their number: nobody can follow so many lines.
  const MOST_LINES = 2500;
  // So many messages in view get labels, although the account has none of them.
  const MOST_LABELS = 30;
  // The time that the view takes to play, in milliseconds, and the most lines of output that are listed.
  const PLAY = 12000, MOST_OUTPUT = 300;
  const MOST_ROWS = 200;
  // So many operations before a violation are listed, if it cites none.
  const LAST_OPERATIONS = 8;
  let run, from, to, chosen = -1, lane = 0, alone = false, wanted = null;
  // While the run is played or stepped, nothing after `now` is drawn.
  let now = null, playing = false, axis = warp([]);
  // The reader's place: a time, a step and perhaps a line that no step has. There is none until something is chosen.
  let place = null;

  async function show(which) {
    const data = await unpack(stored[which]).json();
    const { steps, messages } = data, count = steps.time.length;
    const at = new Float64Array(count), event = new Float64Array(count);
    for (let i = 0, time = 0, number = 0; i < count; i++) {
      at[i] = time += steps.time[i];
      event[i] = number += steps.event[i];
    }
    // The first step of each event, and the message of each step that begins or ends one.
    const zero = event[0] ?? 0, starts = new Int32Array((event[count - 1] ?? 0) - zero + 1).fill(-1);
    for (let i = count - 1; i >= 0; i--) starts[event[i] - zero] = i;
    const first = number => starts[number - zero] ?? -1;
    const about = new Int32Array(count).fill(-1);
    for (const key of Object.keys(messages)) messages[key] = Int32Array.from(messages[key]);
    const { sent, ended } = messages, size = sent.length;
    const begin = new Float64Array(size), finish = new Float64Array(size);
    let longest = 0;
    for (let i = 0; i < size; i++) {
      const [a, b] = [sent[i], ended[i]];
      begin[i] = at[a < 0 ? b : a];
      finish[i] = b < 0 ? data.end : at[b];
      if (a >= 0) about[a] = i;
      if (b >= 0) { about[b] = i; longest = Math.max(longest, finish[i] - begin[i]); }
    }
    run = { ...data, about, at, event, first, begin, finish, longest, count };
    run.used = new Set(data.violations[0]?.steps);
    run.numbers = new Map(data.causes.map(([message], place) => [message, place]));
    run.losses = [];
    for (let i = 0; i < count; i++) if (steps.kind[i] === LOSS) run.losses.push(i);
    // As in the terminal, what follows a violation is not told.
    const until = data.violations[0]?.at ?? Infinity, cited = data.operations.filter(it => it.cited);
    run.outage = data.answers?.outages.find(it => it.is_longest && it.line[0] <= until);
    run.main = cited.length || !data.violations.length ? cited : data.operations.filter(it => at[it.asked] <= until).slice(-LAST_OPERATIONS);
    chosen = -1; lane = 0; alone = false; place = now = null;
    stop();
    $("note").textContent = stored[which].dataset.note;
    tell();
    violation() || whole();
    describe();
  }

  // The packets, timers and syncs of a machine are far more than what its programs do, and tell less.
  const hasMessages = () => !run.is_machine || $("packets").checked;
  const isTold = i => hasMessages() ? run.steps.kind[i] !== UNTOLD : [BOOT, FAULT, VIOLATION, LINE, LOSS].includes(run.steps.kind[i]);
  // Without its quotes, “no panic” is violated reads like a pass.
  const quoted = property => property.includes(" ") ? `“${property}”` : property;
  const stepsOf = ({ asked, ended }) => ended === null ? [asked] : [asked, ended];
  const result = ({ asked, ended }) => ended === null ? `${text(asked)}, without an answer` : text(ended);

  // The account of the run, and its messages as a list.
  function tell() {
    for (const id of ["story", "causes"]) $(id).textContent = "";
    for (const sentence of run.story) add($("story"), "p", sentence).className = "said";
    // Real programs fail among many faults, so their longest outage seldom has to do with the violation.
    if (run.outage && !(run.is_machine && run.violations.length)) add($("story"), "p", `At ${+(run.outage.line[0] / 1e9).toFixed(4)} s, ${run.outage.line[1]}.`).className = "said";
    run.items = [];
    const item = (steps, words, className) => {
      const button = link(add($("causes"), "li", ""), words, steps.at(-1));
      button.className = className;
      run.items.push({ steps, button });
    };
    if (hasMessages()) for (const [i, , label] of run.causes) {
      const { from, to, fate, altered, sent, ended } = run.messages, how = fate[i] === 1 ? "lost" : altered[i] ? "false" : "";
      const words = `${seconds(run.begin[i])} s ${short(from[i])} → ${short(to[i])}: ${named(label)}${how && " – " + how}`;
      item([sent[i], ended[i]].filter(step => step >= 0), words, how);
    }
    else for (const it of run.main)
      item(stepsOf(it), `${seconds(run.at[it.asked])} s ${short(run.steps.lane[it.asked])}: ${result(it)}`, it.cited ? "cited" : "");
    $("listed").textContent = hasMessages() ? "The messages that led to it" : run.main[0]?.cited ? "The operations that show it" : "The last operations, by their start";
    $("caused").hidden = !run.items.length;
    $("packets").parentElement.hidden = $("of-machines").hidden = !run.is_machine;
    $("filter").parentElement.hidden = $("of-messages").hidden = !hasMessages();
    $("output").hidden = !run.output.length;
    $("viewer").classList.toggle("prints", run.output.length > 0);
    $("focus").textContent = run.violations.length ? "Violation" : run.causes.length ? "Last election" : "Outage";
    $("focus").hidden = !run.violations.length && !run.causes.length && !run.outage;
  }

  // A map from times to places, which shortens the idle times between these moments. Messages take milliseconds and
  // timeouts seconds, so to scale all arrows would be vertical.
  function warp(moments, longest) {
    const times = [...new Set(moments)].sort((a, b) => a - b), places = [0];
    for (let i = 1; i < times.length; i++) places.push(places[i - 1] + Math.min(times[i] - times[i - 1], longest));
    const along = (inputs, outputs) => value => {
      if (inputs.length < 2) return value;
      const i = inputs.findIndex(input => input > value);
      if (i <= 0) return i < 0 ? outputs.at(-1) + value - inputs.at(-1) : outputs[0] + value - inputs[0];
      return outputs[i - 1] + (value - inputs[i - 1]) / (inputs[i] - inputs[i - 1]) * (outputs[i] - outputs[i - 1]);
    };
    const cuts = times.slice(1).flatMap((time, i) => time - times[i] > longest ? [(time + times[i]) / 2] : []);
    return { times, cuts, place: along(times, times.length < 2 ? [] : places), time: along(times.length < 2 ? [] : places, times) };
  }

  const width = () => canvas.clientWidth;
  const height = () => Math.max(34, Math.min(100, 440 / run.lanes.length));
  const part = time => (axis.place(time) - axis.place(from)) / (axis.place(to) - axis.place(from));
  const timeAt = share => axis.time(axis.place(from) + share * (axis.place(to) - axis.place(from)));
  const x = time => LEFT + part(time) * (width() - LEFT - RIGHT);
  const y = lane => TOP + (lane + .5) * height();
  const seconds = time => +(time / 1e9).toFixed(6);

  function view(a, b) {
    const least = 1000;
    if (b - a < least) b = a + least;
    stop();
    from = Math.max(-run.end * .01, a);
    to = Math.min(run.end * 1.01, b);
    if (to - from < least) from = to - least;
    // Nothing is drawn after the cursor, so a view beyond it would be empty.
    if (now < from) now = null;
    draw();
  }
  const whole = () => { now = null; axis = warp([]); view(-run.end * .01, run.end * 1.01); };
  const inView = time => time >= from && time <= to;
  // The reader's place stays where it is on the screen.
  const zoom = (factor, middle = place && inView(place.time) ? part(place.time) : .5) =>
    view(timeAt(middle - middle * factor), timeAt(middle + (1 - middle) * factor));
  const move = share => {
    const [start, end] = [timeAt(share), timeAt(1 + share)], over = Math.min(0, start) + Math.max(0, end - run.end);
    view(start - over, end - over);
  };

  // Shows the messages or the operations of the account and the steps that the checker used, or else the outage.
  function violation() {
    const [first] = run.violations;
    if (!first && !run.causes.length && !run.outage) return false;
    const used = first?.steps ?? [];
    chosen = run.last >= 0 ? run.last : used.at(-1) ?? before(first?.at ?? run.outage.line[0]);
    lane = Math.max(0, run.steps.lane[chosen]);
    const spans = run.main.length
      ? run.main.map(it => [run.at[it.asked], run.at[it.ended ?? chosen]])
      : run.causes.map(([i]) => [run.begin[i], run.finish[i]]);
    const times = [run.at[chosen], ...used.map(step => run.at[step]), ...spans.flat()];
    if (!first && run.outage) times.push(run.outage.times[0], run.outage.line[0]);
    const flights = spans.map(([a, b]) => b - a).filter(flight => flight > 0).sort((a, b) => a - b);
    if (!flights.length) {
      const [a, b] = [Math.min(...times), Math.max(...times)], room = Math.max((b - a) * .3, run.end * .01);
      axis = warp([]);
      view(a - room, b + room);
      return true;
    }

    const last = Math.max(...times), usual = flights[flights.length >> 1];
    const turns = [...run.faults.flatMap(([a, b]) => [a, b ?? Infinity]), ...run.losses.map(i => run.at[i])];
    axis = warp([...times, ...turns.filter(time => time <= last).sort((a, b) => a - b).slice(-12)], usual * 1.5);
    const [a, b] = [axis.times[0], last], room = (axis.place(b) - axis.place(a)) * .04;
    view(a - room, b + room);
    return true;
  }

  function stop() {
    playing = false;
    $("play").textContent = "Play";
  }
  function play() {
    if (playing) return stop();
    playing = true;
    $("play").textContent = "Pause";
    // From the last thing in view, there would be nothing to play.
    const all = stops(), here = now ?? place?.time, goesOn = inView(here) && all.some(({ time }) => time > here && time <= to);
    const start = goesOn ? part(here) : 0, began = performance.now();
    const frame = () => {
      if (!playing) return;
      const share = start + (performance.now() - began) / PLAY;
      now = share < 1 ? timeAt(share) : null;
      const passed = all.findLast(({ time }) => time <= (now ?? to));
      if (passed && passed !== place) { place = passed; chosen = passed.step; describe(); }
      share < 1 ? requestAnimationFrame(frame) : stop();
      draw();
    };
    frame();
  }

  const order = (one, other) => one.time - other.time || one.step - other.step;
  // What stepping goes through: the messages of the account, faults, changes of role, operations, output and outages.
  function stops() {
    const steps = new Set([...run.used, ...run.losses, ...run.operations.flatMap(stepsOf), run.last]);
    for (const item of run.items) item.steps.forEach(i => steps.add(i));
    // Of the lines that one event prints, the last stands for all.
    new Map(run.output.map(([i]) => [run.event[i], i])).forEach(i => steps.add(i));
    for (let i = 0; i < run.count; i++) {
      const kind = run.steps.kind[i];
      if (kind === FAULT || (kind === ROLE || kind === BOOT) && run.event[i] > 0) steps.add(i);
    }
    const all = [...steps].filter(i => i >= 0 && i < run.count).map(step => ({ time: run.at[step], step }));
    for (const { line: [time, line] } of run.answers?.outages ?? []) all.push({ time, step: before(time), line });
    // As in the terminal, the story ends with the violation, unless the reader has gone beyond it.
    const ends = run.violations.length && run.last >= 0 && !(place?.step > run.last);
    return all.filter(({ step }) => !ends || step <= run.last).sort(order);
  }
  function advance(direction) {
    const all = stops(), isBeyond = it => place ? order(it, place) * direction > 0 : direction > 0 ? it.time >= from : it.time <= to;
    const found = direction > 0 ? all.find(isBeyond) : all.findLast(isBeyond);
    // After the last step, the rest of the run is drawn too.
    if (!found && direction > 0) now = null;
    found ? go(found, found.time) : (stop(), draw());
    $("stepper").scrollIntoView({ block: "nearest" });
  }

  // The last step that is not later.
  function before(time) {
    let low = 0, high = run.count;
    while (low < high) {
      const middle = low + high >> 1;
      run.at[middle] <= time ? low = middle + 1 : high = middle;
    }
    return Math.max(0, low - 1);
  }

  // Steps have the numbers of nodes, and people know their names.
  const named = words => words.replace(/\bn(\d+)\b/g, (node, number) => run.names[number] ?? node);
  // What a program says has its own names.
  const text = i => ([LINE, LOSS].includes(run.steps.kind[i]) ? String : named)(run.texts[run.steps.text[i]]);
  const cause = i => {
    const found = run.steps.cause[i] ? run.first(run.event[i] - run.steps.cause[i]) : -1;
    return found < 0 ? undefined : found;
  };
  function effects(i) {
    const found = [], number = run.event[i];
    for (let j = i; j < run.count; j++)
      if (run.event[j] !== number && run.event[j] - run.steps.cause[j] === number && run.steps.cause[j] &&
        run.first(run.event[j]) === j) found.push(j);
    return found;
  }
  // The events that led to the chosen one, and those that followed from it.
  function cone() {
    const events = new Set();
    for (let i = chosen; i !== undefined; i = cause(i)) events.add(run.event[i]);
    const after = new Set([run.event[chosen]]);
    for (let j = chosen; j < run.count; j++)
      if (run.steps.cause[j] && after.has(run.event[j] - run.steps.cause[j])) after.add(run.event[j]);
    after.forEach(event => events.add(event));
    return events;
  }

  function read(words) {
    const tests = words.trim().split(/\s+/).filter(Boolean).map(word => {
      const not = word.startsWith("-"), plain = (not ? word.slice(1) : word).toLowerCase();
      const node = plain.startsWith("node:") && run.names.findIndex(name => name.toLowerCase().replace("client ", "c") === plain.slice(5));
      const test = node !== false
        ? i => run.messages.from[i] === node || run.messages.to[i] === node
        : plain === "lost"
          ? i => run.messages.fate[i] === 1
          : i => run.texts[run.messages.text[i]].toLowerCase().includes(plain);
      return i => test(i) !== not;
    });
    return tests.length ? i => tests.every(test => test(i)) : null;
  }

  // The messages that may be in view: they stand in the order in which they begin.
  function range() {
    const { begin, longest } = run;
    const place = time => {
      let low = 0, high = begin.length;
      while (low < high) {
        const middle = low + high >> 1;
        begin[middle] < time ? low = middle + 1 : high = middle;
      }
      return low;
    };
    return [place(from - longest), place(to)];
  }

  function line(x0, y0, x1, y1) {
    pen.beginPath(); pen.moveTo(x0, y0); pen.lineTo(x1, y1); pen.stroke();
  }

  let planned = false;
  redraw = () => draw();
  function draw() {
    if (planned || !run) return;
    planned = true;
    requestAnimationFrame(() => {
      const began = performance.now();
      planned = false;
      paint();
      // For who measures it.
      const ended = performance.now();
      Object.assign(stage.dataset, { took: ended - began, painted: stage.dataset.painted ?? ended, messages: run.messages.from.length });
    });
  }

  function paint() {
    const wide = width(), high = TOP + run.lanes.length * height() + (run.answers ? ANSWERS : 0) + BOTTOM, scale = devicePixelRatio || 1;
    [stage.dataset.from, stage.dataset.to, stage.dataset.now] = [seconds(from), seconds(to), now === null ? "" : seconds(now)];
    canvas.style.height = high + "px";
    canvas.width = wide * scale; canvas.height = high * scale;
    pen.setTransform(scale, 0, 0, scale, 0, 0);
    const ink = colour("--synod-ink"), muted = colour("--synod-muted"), grid = colour("--synod-grid");
    const bad = colour("--bad"), blue = colour("--synod-series-1"), orange = colour("--synod-series-2");
    const green = colour("--synod-series-3"), purple = colour("--synod-series-4"), paper = colour("--synod-paper");
    pen.font = "12px system-ui, sans-serif"; pen.textBaseline = "middle";
    const bottom = high - BOTTOM;

    // The whole run, with the part that is in view.
    const over = time => LEFT + time / run.end * (wide - LEFT - RIGHT);
    pen.fillStyle = muted; pen.fillText("whole run", 4, OVERVIEW / 2);
    pen.fillStyle = grid; pen.fillRect(LEFT, 4, wide - LEFT - RIGHT, OVERVIEW - 8);
    for (const [a, b] of run.faults) {
      pen.fillStyle = orange; pen.fillRect(over(a), 4, Math.max(2, over(b ?? run.end) - over(a)), 4);
    }
    for (const { at } of run.violations) { pen.fillStyle = bad; pen.fillRect(over(Math.min(at, run.end)) - 1, 4, 3, OVERVIEW - 8); }
    pen.strokeStyle = ink; pen.lineWidth = 1.5;
    pen.strokeRect(over(Math.max(0, from)), 3, Math.max(3, over(Math.min(run.end, to)) - over(Math.max(0, from))), OVERVIEW - 6);

    pen.save(); pen.beginPath(); pen.rect(LEFT, OVERVIEW, wide - LEFT - RIGHT, high); pen.clip();
    // Ticks of the time at round numbers.
    const step = [1, 2, 5].map(n => n * 10 ** Math.floor(Math.log10((to - from) * 50 / (wide - LEFT)))).find(n => (to - from) / n < (wide - LEFT) / 90) ??
      10 ** Math.ceil(Math.log10((to - from) * 50 / (wide - LEFT)));
    const ticks = [], cuts = axis.cuts.filter(time => time > from && time < to);
    if (!cuts.length) for (let time = Math.ceil(from / step) * step; time <= to; time += step) ticks.push(time);
    else for (const time of axis.times) if (x(time) - x(ticks.at(-1) ?? -Infinity) > 80) ticks.push(time);
    pen.fillStyle = muted; pen.textAlign = "center";
    for (const time of ticks) {
      pen.strokeStyle = grid; pen.lineWidth = 1; line(x(time), TOP, x(time), bottom);
      const words = (cuts.length ? +(time / 1e9).toFixed(4) : seconds(time)) + " s";
      if (x(time) > LEFT + 20 && x(time) < wide - 34) pen.fillText(words, x(time), bottom + 15);
    }
    for (const time of cuts) pen.fillText("//", x(time), bottom + 2);
    pen.textAlign = "left";
    const edge = now === null ? wide : x(now);
    pen.save(); pen.beginPath(); pen.rect(0, 0, edge + 1, high); pen.clip();
    // Faults shade the lanes of their nodes; the names of those at one time stand below each other.
    const ends = [-1e9, -1e9];
    for (const [a, b, fault, struck, lies] of run.faults) {
      // A line at the left edge would say that it begins there.
      const name = a < from ? `${fault}, since ${seconds(a)} s` : fault;
      const x0 = Math.max(LEFT, x(a)), x1 = Math.min(wide - RIGHT, x(b ?? run.end));
      if (x1 < LEFT || x0 > wide - RIGHT || x1 < x0) continue;
      pen.fillStyle = pen.strokeStyle = lies ? purple : orange; pen.globalAlpha = struck ? .18 : .08;
      if (!struck) pen.fillRect(x0, TOP, x1 - x0, bottom - TOP);
      for (const node of struck ?? []) pen.fillRect(x0, y(node) - 9, x1 - x0, 18);
      pen.globalAlpha = 1; pen.lineWidth = 1.5;
      if (a >= from) line(x0, TOP - 4, x0, bottom);
      const row = ends.findIndex(end => end < x0);
      if (row >= 0) {
        pen.fillStyle = ink; pen.fillText(name, x0 + 2, OVERVIEW + 9 + row * 15);
        ends[row] = x0 + pen.measureText(name).width + 10;
      }
    }
    // Lanes: thick while a node leads, and interrupted while it is down.
    const names = [], roles = run.lanes.map(() => [["up", 0, 0]]);
    for (const [node, time, role, term] of run.roles) roles[node].push([role, time, term]);
    roles.forEach((parts, node) => parts.forEach(([role, time, term], i) => {
      const x0 = Math.max(LEFT, x(time)), x1 = Math.min(wide - RIGHT, x(parts[i + 1]?.[1] ?? run.end));
      if (x1 <= x0) return;
      if (role !== "up" && x1 - x0 > 60) names.push([role === "down" ? role : `${role}, ${run.term} ${term}`, x0 + 4, y(node) + 14]);
      if (role === "down") return;
      pen.strokeStyle = role === "leader" ? green : role === "candidate" ? orange : muted;
      pen.lineWidth = role === "leader" ? 5 : role === "candidate" ? 3 : 1;
      line(x0, y(node), x1, y(node));
    }));

    const near = alone && chosen >= 0 ? cone() : null;
    const { sent, ended, fate, altered } = run.messages, [early, late] = hasMessages() ? range() : [0, 0], messages = [];
    let matches = 0;
    if (wanted) for (let i = early; i < late; i++) matches += run.finish[i] >= from && wanted(i);
    const status = !wanted || !hasMessages() ? "" : matches ? `Matches in view: ${matches}` : "No message in view matches.";
    if ($("matches").textContent !== status) $("matches").textContent = status;
    if (late - early > MOST_LINES) {
      // Per lane, how many arrive in each stretch of four pixels; of the lines only the lost ones.
      const bins = Math.ceil((wide - LEFT - RIGHT) / 4);
      const counts = new Uint32Array(bins * run.lanes.length);
      let most = 1;
      for (let i = early; i < late; i++) {
        const bin = part(run.finish[i]) * bins;
        if (bin < 0 || bin >= bins || wanted && !wanted(i)) continue;
        if (run.numbers.has(i)) messages.push(i);
        else if (fate[i] === 1) messages.length < MOST_LINES / 2 && messages.push(i);
        else most = Math.max(most, ++counts[run.messages.to[i] * bins + (bin | 0)]);
      }
      pen.fillStyle = blue; pen.globalAlpha = axis.times.length ? .12 : .55;
      counts.forEach((count, place) => {
        const size = count / most * (height() / 2 - 5);
        if (count) pen.fillRect(LEFT + place % bins * 4, y(Math.floor(place / bins)) + 4, 3, Math.max(1, size));
      });
      pen.globalAlpha = 1;
    } else for (let i = early; i < late; i++) if (run.finish[i] >= from && (!wanted || wanted(i))) messages.push(i);
    // Beside the messages of the account, the others are faint.
    const focus = axis.times.length > 0, labels = [];
    messages.sort((a, b) => run.numbers.has(a) - run.numbers.has(b) || a - b);
    for (const i of messages) {
      const anchor = sent[i] < 0 ? ended[i] : sent[i], other = ended[i] < 0 ? sent[i] : ended[i];
      const is = !near || near.has(run.event[anchor]) && near.has(run.event[other]);
      // One event may send a true message and a false one, so a step with a message of its own marks no other.
      const mine = place && !place.line && (run.about[chosen] >= 0
        ? run.about[chosen] === i
        : run.event[anchor] === run.event[chosen] || run.event[other] === run.event[chosen]);
      const lost = fate[i] === 1, key = run.numbers.has(i), tint = lost ? bad : altered[i] ? purple : blue;
      pen.globalAlpha = !is ? .08 : mine || key ? 1 : focus ? Math.min(.16, 30 / messages.length + .04) : .6;
      pen.fillStyle = pen.strokeStyle = tint; pen.lineWidth = mine ? 3 : key ? 2 : 1; pen.setLineDash(lost ? [4, 3] : []);
      const x0 = x(run.begin[i]), x1 = x(run.finish[i]), y0 = y(run.messages.from[i]), y1 = y(run.messages.to[i]);
      // What is lost ends on its way.
      const share = lost ? .6 : 1, xe = lost ? x0 + (x1 - x0) * share + (x1 === x0 ? 6 : 0) : x1, ye = y0 + (y1 - y0) * share;
      (altered[i] && !lost && messages.length < 400 || altered[i] && key ? zigzag : line)(x0, y0, xe, ye);
      pen.setLineDash([]);
      if (lost) { line(xe - 4, ye - 4, xe + 4, ye + 4); line(xe - 4, ye + 4, xe + 4, ye - 4); }
      else if (key || messages.length < 400) {
        const angle = Math.atan2(ye - y0, xe - x0);
        for (const turn of [2.7, -2.7]) line(xe, ye, xe + 8 * Math.cos(angle + turn), ye + 8 * Math.sin(angle + turn));
      }
      if (!lost && x0 < edge && edge < x1) { pen.beginPath(); pen.arc(edge - 2, y0 + (y1 - y0) * (edge - x0) / (x1 - x0), 4, 0, 7); pen.fill(); }
      if (is && (key || !focus && messages.length <= MOST_LABELS)) labels.push({ i, tint, ends: [x0, y0, xe, ye] });
    }
    pen.globalAlpha = 1;
    // Requests point down to a lane, answers up from it.
    const start = Math.max(0, before(from)), last = before(to);
    if (!run.is_machine && last - start < 8 * MOST_LINES) for (let i = start; i <= last; i++) {
      const kind = run.steps.kind[i], node = run.steps.lane[i], x0 = x(run.at[i]);
      // What the nodes of a service report unasked serves no client. Without clients, it is the result.
      const isHollow = kind === REDIRECT || kind === REPEAT, isAnswer = kind === INDICATE || kind === REPORT && !run.answers;
      if (node < 0 || kind !== REQUEST && !isHollow && !isAnswer) continue;
      pen.globalAlpha = near && !near.has(run.event[i]) ? .1 : focus && !run.used.has(i) ? .25 : 1;
      const up = kind === REQUEST ? -1 : 1, y0 = y(node) - 4;
      pen.fillStyle = pen.strokeStyle = isAnswer ? green : muted; pen.lineWidth = 1;
      pen.beginPath(); pen.moveTo(x0, y0); pen.lineTo(x0 - 4, y0 + up * 7); pen.lineTo(x0 + 4, y0 + up * 7); pen.closePath();
      isHollow ? pen.stroke() : pen.fill();
    }
    pen.globalAlpha = 1;
    const printed = run.output.filter(([i]) => inView(run.at[i]));
    for (const [i] of printed) {
      pen.fillStyle = muted; pen.fillRect(x(run.at[i]) - 2, y(run.steps.lane[i]) - 2, 4, 4);
    }
    // Writes a text where no other one is, and returns whether there was room.
    const taken = [];
    const write = (words, x0, y0, tint) => {
      const size = pen.measureText(words).width + 4;
      const hits = ([left, top, right]) => Math.abs(top - y0) < 15 && left < x0 + size && x0 < right;
      if (x0 < LEFT || x0 + size > wide - RIGHT || taken.some(hits)) return false;
      taken.push([x0, y0, x0 + size]);
      pen.fillStyle = paper; pen.globalAlpha = .85; pen.fillRect(x0 - 2, y0 - 7, size, 14);
      pen.globalAlpha = 1; pen.fillStyle = tint; pen.fillText(words, x0, y0);
      return true;
    };
    // The same for a text that belongs to a time: it moves left at the right edge, and loses its end if it is too long.
    const note = (words, time, rows, tint) => {
      const room = Math.floor((wide - LEFT - RIGHT) / 7), fitted = words.length > room ? words.slice(0, room - 1) + "…" : words;
      const x0 = Math.max(LEFT, Math.min(x(time), wide - RIGHT - pen.measureText(fitted).width - 5));
      return time <= (now ?? to) && rows.some(y0 => write(fitted, x0, y0, tint));
    };
    const tints = { bad, green, muted, ink };
    if (run.answers) paintAnswers(bottom - ANSWERS / 2, tints, note);
    for (const [name, x0, y0] of names) write(name, x0, y0, ink);
    paintOperations(tints, note);
    stage.dataset.labels = labels.reverse().filter(it => label(it, write)).length;
    if (run.is_machine) for (const [i, words] of printed.slice(-MOST_LABELS).reverse())
      note(`“${words}”`, run.at[i], [14, 29].map(down => y(run.steps.lane[i]) + down), muted);
    for (const i of run.used) if (isTold(i)) {
      pen.strokeStyle = bad; pen.lineWidth = 2; pen.beginPath();
      pen.arc(x(run.at[i]), y(Math.max(0, run.steps.lane[i])), 8, 0, 7); pen.stroke();
    }
    for (const { at, property } of run.violations) {
      const x0 = x(Math.min(at, run.end));
      pen.strokeStyle = bad; pen.lineWidth = 2; line(x0, TOP - 6, x0, bottom);
      const words = `✗ ${quoted(property)} violated`, y0 = bottom - 8 - (run.answers ? ANSWERS : 0);
      write(words, x0 + 5, y0, bad) || write(words, x0 - pen.measureText(words).width - 6, y0, bad);
    }
    pen.restore();
    if (now !== null) {
      pen.strokeStyle = ink; pen.lineWidth = 1.5; line(edge, TOP - 6, edge, bottom);
      // What each node is just now stands ahead of the cursor.
      pen.fillStyle = ink;
      roles.forEach((parts, node) => {
        const [role, , term] = parts.findLast(([, time]) => time <= now) ?? parts[0];
        if (role !== "up") pen.fillText(role === "down" ? role : `${role}, ${run.term} ${term}`, edge + 8, y(node));
      });
    }
    if (chosen >= 0) {
      const x0 = x(place?.time ?? run.at[chosen]), node = place?.line ? -1 : run.steps.lane[chosen];
      pen.strokeStyle = pen.fillStyle = ink; pen.lineWidth = 1; pen.setLineDash([2, 3]); line(x0, TOP, x0, bottom); pen.setLineDash([]);
      if (node >= 0) { pen.beginPath(); pen.arc(x0, y(node), 4.5, 0, 7); pen.fill(); }
    }
    pen.restore();
    pen.fillStyle = ink;
    run.lanes.forEach((name, node) => {
      pen.font = (node === lane ? "bold " : "") + "12px system-ui, sans-serif";
      pen.fillText(name.length > 11 ? name.slice(0, 10) + "…" : name, 4, y(node));
    });
    pen.font = "12px system-ui, sans-serif";
    if (run.answers) pen.fillText(run.answers.name, 4, bottom - ANSWERS / 2);
    if ($("events").open) rewrite($("rows"), `${from} ${to} ${hasMessages()} ${$("filter").value}`, list);
    if (run.output.length) print();
  }

  // A bar from one time to another, of which the part far outside the view is cut off.
  function bar(a, b, middle, thickness) {
    const x0 = Math.max(0, x(a)), x1 = Math.min(width(), x(b));
    return [x0, middle - thickness / 2, Math.max(3, x1 - x0), thickness];
  }

  // As in the terminal, the lane of answers is full while clients are served, and in an outage as high as the share that is.
  function paintAnswers(middle, { bad, green }, note) {
    const { span, outages } = run.answers, thickness = ANSWERS - 8;
    const fill = (a, b, share, tint) => {
      if (b <= a || b < from || a > to) return;
      const [left, top, size] = bar(a, b, middle, thickness);
      pen.fillStyle = tint; pen.fillRect(left, top + thickness * (1 - share), size, thickness * share);
    };
    let served = span[0];
    for (const { times: [a, b], failed } of outages) {
      pen.globalAlpha = .12; fill(a, b, 1, bad);
      pen.globalAlpha = .4; fill(served, a, 1, green); fill(a, b, 1 - failed, green);
      served = Math.max(served, b);
    }
    pen.globalAlpha = .4; fill(served, span[1], 1, green);
    pen.globalAlpha = 1;
    for (const { times: [a, b], failed } of outages)
      if (Math.min(x(b), width()) - Math.max(x(a), LEFT) > 50) note(failed < 1 ? " some fail" : " none", a, [middle], bad);
  }

  // The operations of clients, and the writes that disks have lost.
  function paintOperations({ bad, green, muted, ink }, note) {
    const end = it => it.ended === null ? run.end : run.at[it.ended], laneOf = it => y(run.steps.lane[it.asked]);
    const shown = run.operations.filter(it => run.at[it.asked] <= to && end(it) >= from);
    for (const it of shown) {
      const box = bar(run.at[it.asked], end(it), laneOf(it), 10), tint = it.outcome === "ok" ? green : muted;
      pen.fillStyle = tint; pen.globalAlpha = it.outcome === "unknown" ? .1 : .6; pen.fillRect(...box);
      pen.globalAlpha = 1; pen.strokeStyle = it.cited ? bad : tint; pen.lineWidth = it.cited ? 2.5 : 1;
      pen.setLineDash(it.outcome === "unknown" ? [4, 3] : []); pen.strokeRect(...box); pen.setLineDash([]);
    }
    // What is written first gets the room.
    const name = it => note(result(it), run.at[it.asked], [laneOf(it) - 15, laneOf(it) - 30], it.cited ? bad : ink);
    shown.filter(it => it.cited).forEach(name);
    for (const i of run.losses.filter(i => inView(run.at[i]))) {
      const x0 = x(run.at[i]), y0 = y(run.steps.lane[i]);
      pen.strokeStyle = bad; pen.lineWidth = 2.5; line(x0 - 6, y0 - 6, x0 + 6, y0 + 6); line(x0 - 6, y0 + 6, x0 + 6, y0 - 6);
      note(text(i), run.at[i], [y0 - 17, y0 - 32], bad);
    }
    if (shown.length <= MOST_LABELS) shown.filter(it => !it.cited).forEach(name);
  }

  // A lie is no straight line, so that it is told from the truth without colour.
  function zigzag(x0, y0, x1, y1) {
    const length = Math.hypot(x1 - x0, y1 - y0), teeth = Math.min(400, Math.floor(length / 5));
    pen.beginPath(); pen.moveTo(x0, y0);
    for (let i = 1; i < teeth - 1; i++) {
      const side = (i % 2 ? 2.5 : -2.5) / length;
      pen.lineTo(x0 + (x1 - x0) * i / teeth + (y1 - y0) * side, y0 + (y1 - y0) * i / teeth - (x1 - x0) * side);
    }
    pen.lineTo(x1, y1); pen.stroke();
  }

  // Writes the kind of a message on its arrow. Where that has no room, the number of its line in the list stands for it.
  function label({ i, tint, ends: [x0, y0, x1, y1] }, write) {
    const place = run.numbers.get(i), { fate, altered } = run.messages;
    const kind = place === undefined ? run.texts[run.messages.text[i]].match(/"type":"(.*?)"|(\w+)/)?.slice(1).join("") ?? "" : run.causes[place][1];
    const number = place === undefined ? "" : place + 1 + " ", how = fate[i] === 1 ? "lost " : altered[i] ? "false " : "";
    return [number + how + kind, number.trim()].filter(Boolean).some(words => {
      const size = pen.measureText(words).width;
      return [.5, .35, .65, .22, .78, .12, .88].some(share =>
        [size / 2, size + 4, -4].some(shift => write(words, x0 + (x1 - x0) * share - shift, y0 + (y1 - y0) * share, tint)));
    });
  }

  // The lines that programs printed until the cursor or the end of the view, the last ones at the bottom.
  function print() {
    const lines = $("lines"), until = now ?? to, last = run.output.findLastIndex(([i]) => run.at[i] <= until);
    rewrite(lines, last, () => {
      const listed = run.output.slice(Math.max(0, last + 1 - MOST_OUTPUT), last + 1);
      for (const [i, words] of listed)
        link(add(lines, "li", ""), `${(run.at[i] / 1e9).toFixed(3)} ${short(run.steps.lane[i])}: ${words}`, i);
      lines.scrollTop = lines.scrollHeight;
      // Until the reader steps, the list shows what was printed around the first operation that shows the violation.
      const first = until === to && run.main[0]?.cited && lines.children[listed.findIndex(([i]) => run.at[i] >= run.at[run.main[0].asked])];
      if (first) lines.scrollTop = first.offsetTop - lines.firstElementChild.offsetTop - lines.clientHeight / 2;
    });
  }

  // Writes a part anew unless it shows that already. The focus stays with its step, or at least with the part.
  function rewrite(part, shown, write) {
    if (part.run === run && part.shown === shown) return;
    const focused = part.contains(document.activeElement) && document.activeElement;
    Object.assign(part, { run, shown, textContent: "" });
    write();
    if (!focused) return;
    const same = [...part.querySelectorAll("button")].find(button => button.step === focused.step);
    (same ?? part.closest("[tabindex]"))?.focus({ preventScroll: true });
  }
  // A button that chooses a step.
  function link(parent, words, step) {
    return Object.assign(add(parent, "button", words), { step, onclick: () => choose(step) });
  }

  function add(parent, tag, content) {
    const made = document.createElement(tag);
    made.textContent = content;
    parent.append(made);
    return made;
  }
  // What a step is in words, with the other end of its message.
  const short = node => run.names[node] ?? "";
  function words(i) {
    const kind = run.steps.kind[i], message = run.about[i], { from, to, fate, altered } = run.messages;
    if (message >= 0) {
      const [a, b] = [short(from[message]), short(to[message])], listed = run.numbers.get(message);
      const content = listed === undefined || kind === LOSE ? text(i) : named(run.causes[listed][2]);
      const what = altered[message] ? " a false message" : "";
      if (kind === SEND) return `${a} sends${what} to ${b}: ${content}`;
      if (kind === DELIVER && fate[message] !== 1) return `${b} receives${what} from ${a}: ${content}`;
      return `lost from ${a} to ${b}: ${content}`;
    }
    if (kind === MISSED) return `${short(run.steps.lane[i])} is down, so this is lost`;
    return [short(run.steps.lane[i]), VERBS[kind], text(i)].filter(Boolean).join(" ");
  }
  function lead(title, steps) {
    if (!steps.length) return;
    add(detail, "p", title);
    for (const i of steps.slice(0, 6)) link(detail, words(i).slice(0, 120), i);
    if (steps.length > 6) add(detail, "p", `and ${steps.length - 6} more`);
  }

  // Says where the reader is: in a line beside the buttons, in the list, and at length.
  function describe() {
    const [first] = run.violations, violated = place && first && chosen === run.last ? `✗ ${quoted(first.property)} is violated` : "";
    const what = place && (place.line ?? [violated, (isTold(chosen) || !violated) && words(chosen)].filter(Boolean).join(": "));
    $("current").textContent = place ? `${seconds(place.time)} s · ${what}` : "Step through the run, or choose an event.";
    $("current").className = violated && "bad";
    for (const { steps, button } of run.items) {
      const isCurrent = Boolean(place) && !place.line && steps.includes(chosen), panel = $("caused");
      button.ariaCurrent = isCurrent;
      // Only the list scrolls, since the page would take the diagram out of sight.
      const [own, box] = isCurrent ? [button.getBoundingClientRect(), panel.getBoundingClientRect()] : [];
      if (isCurrent) panel.scrollTop += Math.min(0, own.top - box.top) + Math.max(0, own.bottom - box.bottom);
    }
    rewrite(detail, `${place?.time} ${chosen} ${hasMessages()}`, () => explain(violated));
  }

  function explain(violated) {
    // The account has the first, so it is only repeated at its step.
    for (const { property, witness, held } of run.violations.slice(run.last < 0 || violated ? 0 : 1, 2)) {
      add(detail, "h3", (property === run.violations[0].property ? "✗ " : "Later, also violated: ") + property);
      add(detail, "p", witness);
      if (!held) add(detail, "p", "The faults were outside the fault model.");
    }
    if (!place) return void add(detail, "p", "Choose an event in the diagram or in the list, to see what it changed.");
    if (place.line) return void add(detail, "h3", `${seconds(place.time)} s: ${place.line}`);
    const number = run.event[chosen], node = run.steps.lane[chosen];
    add(detail, "h3", `${seconds(run.at[chosen])} s, event ${number}`);
    for (let i = run.first(number); i < run.count && run.event[i] === number; i++)
      if (isTold(i)) add(detail, "p", words(i)).style.fontWeight = i === chosen ? "600" : "";
    if (!hasMessages()) return;
    const why = cause(chosen);
    lead("Caused by", why === undefined ? [] : [why]);
    lead("Led to", effects(chosen));
    state(number, node);
  }

  // What the event changed in the node, and what the rest of its state was.
  function state(number, node) {
    if (node < 0 || !run.states.length) return;
    const [first, last] = [run.states[0][0], run.states[run.states.length - 1][0]];
    if (number < first || number > last) return void add(detail, "p", `States are kept for events ${first} to ${last}.`);
    const own = run.states.filter(([event, lane]) => lane === node && event <= number);
    if (!own.length) return;
    const [event, , changed] = own[own.length - 1];
    const now = new Map();
    for (const [, , fields] of own) for (const [name, , value] of fields) now.set(name, value);
    add(detail, "h3", "State of " + run.lanes[node]);
    if (event === number) for (const [name, was, is] of changed) {
      if (was === null) continue;
      const part = add(detail, "p", name && name + ": ");
      add(part, "del", was); part.append(" → "); add(part, "ins", is);
    }
    const all = add(detail, "details", "");
    add(all, "summary", "whole state after it");
    now.forEach((value, name) => add(all, "p", (name && name + ": ") + value));
  }

  // Goes to a place, and draws the run until this time, or all of it.
  function go(target, until = null) {
    stop();
    place = target; chosen = target.step; now = until;
    if (!place.line && run.steps.lane[chosen] >= 0) lane = run.steps.lane[chosen];
    describe();
    inView(place.time) ? draw() : view(place.time - (to - from) / 2, place.time + (to - from) / 2);
  }
  function choose(step) {
    if (step >= 0 && step < run.count) go({ time: run.at[step], step });
  }
  function next(direction) {
    let i = chosen < 0 ? before(from) : chosen;
    const number = chosen < 0 ? -1 : run.event[i];
    do i += direction; while (i >= 0 && i < run.count && (run.steps.lane[i] !== lane || run.event[i] === number || !isTold(i)));
    choose(i);
  }
  function list() {
    const rows = $("rows"), last = before(to), all = [];
    for (let i = before(from); i <= last; i++)
      if (inView(run.at[i]) && isTold(i) && (!wanted || !hasMessages() || run.about[i] >= 0 && wanted(run.about[i]))) all.push(i);
    // A view ends with what it is about.
    const omitted = all.splice(0, Math.max(0, all.length - MOST_ROWS)).length;
    if (omitted) add(add(rows, "tr", ""), "td", `${omitted} earlier steps are left out. Zoom in or filter to see them.`).colSpan = 3;
    for (const i of all) {
      const row = add(rows, "tr", "");
      for (const cell of [seconds(run.at[i]), run.event[i]]) add(row, "td", cell);
      link(add(row, "td", ""), words(i), i);
    }
  }

  const keys = {
    " ": play, ".": () => advance(1), ",": () => advance(-1),
    v: () => violation() && choose(chosen), f: whole, n: () => next(1), p: () => next(-1), "+": () => zoom(.5), "=": () => zoom(.5), "-": () => zoom(2),
    ArrowLeft: () => move(-.2), ArrowRight: () => move(.2),
    ArrowUp: () => { lane = Math.max(0, lane - 1); draw(); },
    ArrowDown: () => { lane = Math.min(run.lanes.length - 1, lane + 1); draw(); },
    "[": () => chosen >= 0 && choose(cause(chosen)), "]": () => chosen >= 0 && choose(effects(chosen)[0]),
    c: () => { alone = !alone; stage.dataset.alone = alone; draw(); },
    x: () => {
      const fault = run.faults.find(([at]) => at > from + (to - from) * .51) ?? run.faults[0];
      axis = warp([]); now = null;
      if (fault) view(fault[0] - (to - from) / 2, fault[0] + (to - from) / 2);
    },
  };
  stage.addEventListener("keydown", event => {
    if (event.ctrlKey || event.metaKey || event.altKey || !keys[event.key]) return;
    event.preventDefault();
    keys[event.key]();
  });
  document.querySelectorAll("#viewer [data-key]").forEach(button => button.onclick = () => keys[button.dataset.key]());
  $("run").parentElement.hidden = stored.length < 2;
  $("run").onchange = () => show(+$("run").value);
  $("filter").oninput = () => { wanted = read($("filter").value); draw(); };
  $("packets").onchange = () => { tell(); describe(); draw(); };
  $("events").ontoggle = () => draw();

  let grip = null;
  const pointer = event => {
    const box = canvas.getBoundingClientRect();
    return [event.clientX - box.left, event.clientY - box.top];
  };
  const across = px => (px - LEFT) / (width() - LEFT - RIGHT), back = px => timeAt(across(px));
  canvas.onpointerdown = event => {
    const [px, py] = pointer(event);
    if (py < OVERVIEW) {
      const middle = (px - LEFT) / (width() - LEFT - RIGHT) * run.end, span = to - from;
      return view(middle - span / 2, middle + span / 2);
    }
    canvas.setPointerCapture(event.pointerId);
    grip = { px, from: axis.place(from), to: axis.place(to), moved: false };
  };
  canvas.onpointermove = event => {
    if (!grip) return;
    const [px] = pointer(event), by = (px - grip.px) / (width() - LEFT - RIGHT) * (grip.to - grip.from);
    if (Math.abs(px - grip.px) > 3) grip.moved = true;
    if (grip.moved) view(axis.time(grip.from - by), axis.time(grip.to - by));
  };
  canvas.onpointerup = event => {
    if (grip && !grip.moved) {
      // The step that is nearest to the place, on its lane or on a message's way.
      const [px, py] = pointer(event);
      const node = Math.max(0, Math.min(run.lanes.length - 1, Math.floor((py - TOP) / height())));
      let best = -1, least = 1e9;
      for (let i = before(back(px - 30)); i < run.count && run.at[i] <= back(px + 30); i++) {
        const away = Math.abs(x(run.at[i]) - px) + (run.steps.lane[i] === node ? 0 : 25);
        if (away < least && isTold(i)) { least = away; best = i; }
      }
      const within = run.operations.find(it => run.steps.lane[it.asked] === node && run.at[it.asked] <= back(px) && back(px) <= run.at[it.ended ?? run.count - 1]);
      choose(within && least > 10 ? stepsOf(within).at(-1) : best);
    }
    grip = null;
  };
  canvas.addEventListener("wheel", event => {
    // The plain wheel scrolls the page, wherever the focus is.
    const isSideways = Math.abs(event.deltaX) > Math.abs(event.deltaY);
    if (!event.ctrlKey && !isSideways) return;
    event.preventDefault();
    isSideways ? move(event.deltaX / 600) : zoom(event.deltaY > 0 ? 1.25 : .8, across(pointer(event)[0]));
  }, { passive: false });
  new ResizeObserver(draw).observe(stage);
  show(0);
})();
