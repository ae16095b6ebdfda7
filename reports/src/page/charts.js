// The charts: series that can be hidden, values under the pointer, the runs of a point, and copies. And the tables.
(() => {
  const make = (tag, parent, fields) => parent.appendChild(Object.assign(document.createElement(tag), fields));
  // Names of regions as they stand in the names of metrics.
  const plain = name => name.toLowerCase().replace(/[-.]/g, "_");
  const heads = [...document.querySelectorAll("th.region")], regions = heads.map(head => head.textContent);
  const updates = [];
  let alone = null;
  const update = () => updates.forEach(each => each());
  const choose = region => { alone = alone === region ? null : region; update(); };
  heads.forEach((head, at) => {
    head.textContent = "";
    const title = "Show this region alone in the charts";
    const button = make("button", head, { textContent: regions[at], title, onclick: () => choose(regions[at]) });
    updates.push(() => button.setAttribute("aria-pressed", alone === regions[at]));
  });

  /** What a picture says of itself: the names of its colours, and the places that have a value. */
  function read(svg) {
    const lines = (svg.querySelector("metadata")?.textContent ?? "").split("\n").map(line => line.split("\t"));
    const keys = new Map(), spots = [];
    for (const [kind, series, ...rest] of lines) {
      if (kind === "key") keys.set(series, [...keys.get(series) ?? [], rest[0]]);
      const [from, to, y] = rest.map(Number);
      if (kind === "spot") spots.push({ series, from, to, y, text: rest[3], runs: rest.slice(4) });
    }
    return { svg, keys, spots };
  }

  /** The picture as it is seen. */
  function markup(svg) {
    const copy = svg.cloneNode(true), style = getComputedStyle(svg);
    copy.querySelector(".ring")?.remove();
    return new XMLSerializer().serializeToString(copy)
      .replace(/var\((--synod-[\w-]+), #\w+\)/g, (_, name) => style.getPropertyValue(name));
  }
  const save = (blob, download) => Object.assign(document.createElement("a"), { href: URL.createObjectURL(blob), download }).click();

  /** The same in pixels, at twice its size. */
  async function png(svg) {
    const image = new Image();
    image.src = `data:image/svg+xml,${encodeURIComponent(markup(svg))}`;
    await image.decode();
    const canvas = new OffscreenCanvas(2 * image.width, 2 * image.height);
    canvas.getContext("2d").drawImage(image, 0, 0, canvas.width, canvas.height);
    return canvas.convertToBlob();
  }

  for (const chart of document.querySelectorAll(".chart")) {
    const pictures = [...chart.querySelectorAll("svg")].map(read), { keys } = pictures[0], hidden = new Set();
    const seen = () => pictures.find(({ svg }) => svg.getClientRects().length);
    const below = document.createElement("div");
    chart.after(below);
    const hint = pictures[0].spots.length ? "Point at a mark, or use ← and →, for its value." : "";
    const value = make("p", below, { className: "value", ariaLive: "polite", textContent: hint });
    const controls = make("div", below, { className: "controls" }), runs = make("ul", below, { className: "runs" });
    const name = series => keys.get(series)?.join(" / ") ?? "";
    const region = series => name(series).split(", ").map(plain).find(part => regions.includes(part));
    const is_shown = series => !hidden.has(series) && (!alone || [alone, undefined].includes(region(series)));
    const toggle = series => {
      if (plain(name(series)) === region(series)) return choose(region(series));
      hidden.delete(series) || hidden.add(series);
      update();
    };
    for (const series of keys.size > 1 ? keys.keys() : []) {
      const button = make("button", controls, { textContent: name(series), onclick: () => toggle(series) });
      button.style.borderLeft = `8px solid var(--synod-series-${series})`;
      const marks = chart.querySelectorAll(`[fill*="series-${series},"], [stroke*="series-${series},"]`);
      updates.push(() => {
        button.setAttribute("aria-pressed", is_shown(series));
        for (const mark of marks) mark.style.opacity = is_shown(series) ? "" : mark.tagName === "text" ? 0.3 : 0;
      });
    }
    make("button", controls, { textContent: "Copy as picture" }).onclick = async () => {
      const picture = png(seen().svg);
      try {
        await navigator.clipboard.write([new ClipboardItem({ "image/png": picture })]);
        value.textContent = "Copied.";
      } catch {
        save(await picture, "chart.png");
        value.textContent = "The clipboard is not available; saved as chart.png.";
      }
    };
    const figure = chart.parentElement, data = figure.querySelector("script.data");
    make("button", controls, { textContent: "Save as SVG" }).onclick = () => save(new Blob([markup(seen().svg)]), `${figure.id}.svg`);
    if (data) make("button", controls, { textContent: "Save data" }).onclick = async () => save(await unpack(data).blob(), `${figure.id}.csv`);

    const ring = document.createElementNS(pictures[0].svg.namespaceURI, "circle");
    let current;
    const spots = () => seen().spots.filter(spot => is_shown(spot.series));
    function show(spot, x = (spot?.from + spot?.to) / 2) {
      current = spot;
      if (!spot) return ring.remove();
      for (const [key, it] of Object.entries({ class: "ring", cx: x, cy: spot.y, r: 70 })) ring.setAttribute(key, it);
      seen().svg.append(ring);
      const more = spot.runs.length ? "click or Enter for its runs" : "";
      value.textContent = [name(spot.series), spot.text, more].filter(Boolean).join(" · ");
    }
    function point(event) {
      const { x, y } = new DOMPoint(event.clientX, event.clientY).matrixTransform(seen().svg.getScreenCTM().inverse());
      const along = spot => Math.min(Math.max(x, spot.from), spot.to);
      let best, least = 400;
      for (const spot of spots()) {
        const distance = Math.hypot(along(spot) - x, spot.y - y);
        if (distance < least) [best, least] = [spot, distance];
      }
      show(best, best && along(best));
    }
    function list() {
      runs.replaceChildren();
      for (const textContent of current?.runs ?? []) make("li", runs, { textContent });
    }
    chart.onpointermove = point;
    chart.onclick = event => {
      const text = event.target.tagName === "text" && event.target.textContent.trim();
      const named = [...seen().keys].find(([, names]) => names.includes(text));
      if (named && keys.size > 1) return toggle(named[0]);
      point(event);
      list();
    };
    chart.onkeydown = event => {
      const step = { ArrowLeft: -1, ArrowRight: 1 }[event.key], all = spots();
      if (event.key === "Enter") list();
      if (!step || !all.length) return;
      event.preventDefault();
      show(all.at((all.indexOf(current) + step) % all.length));
    };
  }
  update();

  // A phone shows no scroll bar, so a table that is cut off says so.
  for (const wide of document.querySelectorAll(".wide")) {
    const hint = Object.assign(document.createElement("p"), { className: "note more", textContent: "Scroll sideways for more columns →", hidden: true });
    wide.before(hint);
    const observer = new ResizeObserver(() => hint.hidden = wide.scrollWidth <= wide.clientWidth + 1);
    for (const part of [wide, wide.firstElementChild]) observer.observe(part);
  }
})();
