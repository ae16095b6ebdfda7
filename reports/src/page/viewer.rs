//! Runs event by event: their controls, and their data for the script.

use std::fmt::Write as _;

use rayon::prelude::*;

use super::{View, escaped, packed};

pub(super) fn html(views: &[View]) -> String {
    let mut page = VIEWER[0].to_owned();
    for (place, view) in views.iter().enumerate() {
        _ = writeln!(page, "<option value=\"{place}\">{}</option>", escaped(&view.name));
    }
    page.push_str(VIEWER[1]);
    let pack = |view: &View| packed(&view.document);
    let documents: Vec<String> = views.par_iter().with_max_len(1).map(pack).collect();
    for (View { note, .. }, document) in views.iter().zip(documents) {
        _ = writeln!(
            page,
            "<script type=\"application/octet-stream\" class=\"run\" data-note=\"{}\">{document}</script>",
            escaped(note)
        );
    }
    page
}

/// The controls of the runs, before and after the list of them.
const VIEWER: [&str; 2] = [
    "<noscript><p>The runs need JavaScript.</p></noscript>\n\
     <div id=\"viewer\" hidden>\n<label>Run <select id=\"run\">\n",
    "</select></label>\n<div id=\"story\"></div>\n<div class=\"controls\">\n\
     <button type=\"button\" id=\"focus\" data-key=\"v\">Violation</button>\n\
     <button type=\"button\" data-key=\"x\">Next fault</button>\n\
     <button type=\"button\" data-key=\"-\" aria-label=\"Zoom out\">−</button>\n\
     <button type=\"button\" data-key=\"+\" aria-label=\"Zoom in\">+</button>\n\
     <button type=\"button\" data-key=\"f\">Whole run</button>\n\
     <label hidden><input type=\"checkbox\" id=\"packets\"> Bytes of TCP and other packets</label>\n\
     <label>Show <input id=\"filter\" size=\"18\" placeholder=\"Vote node:n1 -Append\" \
     aria-describedby=\"filter-help\"></label>\n<span id=\"matches\" role=\"status\"></span></div>\n\
     <div class=\"controls\" id=\"stepper\">\n\
     <button type=\"button\" id=\"play\" data-key=\" \">Play</button>\n\
     <button type=\"button\" data-key=\",\">Back</button>\n\
     <button type=\"button\" data-key=\".\">Step</button>\n<p id=\"current\"></p></div>\n\
     <div class=\"stage\"><div id=\"stage\" tabindex=\"0\" role=\"group\" \
     aria-label=\"Space–time diagram. Its keys are listed below.\"><canvas id=\"canvas\"></canvas></div>\n\
     <div id=\"output\" class=\"panel\" hidden><h3>Output of the programs</h3><ol id=\"lines\"></ol></div></div>\n\
     <p class=\"note\"><span id=\"of-machines\">Bars are the operations of clients: green if they succeed, grey if \
     they fail, and dashed if nobody knows. Those that show the violation have a red frame. Squares are printed lines, \
     and × on a lane is a lost write. </span><span id=\"of-messages\">Arrows are messages. A zigzag is a lie, and a \
     dashed line that ends in × was lost. Rings are the steps that the checker cites. </span>\
     Shading is a fault, and // shortens idle time.</p>\n\
     <div class=\"panels\"><div id=\"caused\" class=\"panel\"><h3 id=\"listed\">What led to it</h3><ol id=\"causes\"></ol></div>\n\
     <div id=\"detail\" class=\"panel\" role=\"region\" aria-live=\"polite\" aria-label=\"Chosen event\" tabindex=\"0\">\
     </div></div>\n<p id=\"note\"></p>\n\
     <details><summary>Keys, signs and the filter</summary>\n\
     <p><kbd>space</kbd> play, <kbd>.</kbd> <kbd>,</kbd> step and back, \
     <kbd>n</kbd> <kbd>p</kbd> next and previous event of the node, <kbd>↑</kbd> <kbd>↓</kbd> other node, \
     <kbd>[</kbd> cause, <kbd>]</kbd> first consequence, <kbd>c</kbd> only causes and consequences, \
     <kbd>←</kbd> <kbd>→</kbd> move, <kbd>+</kbd> <kbd>−</kbd> zoom, <kbd>f</kbd> whole run, \
     <kbd>v</kbd> violation, <kbd>x</kbd> next fault. The wheel zooms with <kbd>Ctrl</kbd>.</p>\n\
     <p>Thick lines are leaders and candidates, with their term, and gaps are nodes that are down. \
     Grey triangles are requests, and green ones answers. A hollow one is a redirect, or the stored result of a retry, \
     which ends no outage. Small squares are lines of output.</p>\n\
     <p id=\"filter-help\">The filter takes words of messages, <code>node:n1</code> and <code>lost</code>; \
     <code>-</code> before one leaves it out.</p></details>\n\
     <details id=\"events\"><summary>Events in view as a table</summary>\n\
     <div class=\"wide\" tabindex=\"0\" role=\"region\" aria-label=\"Events in view\"><table>\
     <thead><tr><th scope=\"col\">time (s)</th><th scope=\"col\">event</th>\
     <th scope=\"col\">what</th></tr></thead><tbody id=\"rows\"></tbody></table></div></details>\n</div>\n",
];
