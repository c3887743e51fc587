// Searches `sections`, the texts that MkDocs has collected, with Lunr.
"use strict";

const RESULTS_MOST = 30;
const EXCERPT_LENGTH = 220;

const pageOf = (section) => section.location.split("#")[0];
const isPage = (section) => !section.location.includes("#");
const pageTitles = new Map(sections.filter(isPage).map((page) => [page.location, page.title]));

// A name such as filter.hosts.mode counts as a whole, and by its parts.
function words(text) {
  const names = text.toLowerCase().match(/[\p{L}\d]+(?:[._-][\p{L}\d]+)*/gu) ?? [];
  return names.flatMap((name) => [...new Set([name, ...name.split(/[._-]/)])]);
}

function makeIndex() {
  return lunr((builder) => {
    builder.field("title", { boost: 3 });
    builder.field("text");
    sections.forEach((section, id) => {
      if (isPage(section)) return;
      // A runbook that explains a word comes before the pages that list it.
      const boost = section.location.startsWith("runbooks/") ? 2 : 1;
      builder.add({ id, title: words(section.title), text: words(section.text) }, { boost });
    });
  });
}

// Sections with more of the words come first. Lunr's query syntax would misread `--reason` and `copies: prefer`.
function find(terms) {
  const matched = (hit) => Object.keys(hit.matchData.metadata).length;
  const hits = makeIndex().query((query) => query.term(terms));
  return hits.sort((a, b) => matched(b) - matched(a)).map((hit) => sections[hit.ref]);
}

function excerpt(text, terms) {
  const found = terms.map((term) => text.toLowerCase().indexOf(term)).find((at) => at >= 0) ?? 0;
  const start = text.lastIndexOf(" ", found - EXCERPT_LENGTH / 4) + 1;
  const end = text.indexOf(" ", start + EXCERPT_LENGTH);
  return (start > 0 ? "… " : "") + (end < 0 ? text.slice(start) : `${text.slice(start, end)} …`);
}

function result(section, terms) {
  const [link, text] = ["a", "p"].map((tag) => document.createElement(tag));
  link.href = section.location;
  link.textContent = [...new Set([pageTitles.get(pageOf(section)), section.title])].join(" › ");
  text.textContent = excerpt(section.text, terms);
  return [link, text];
}

function show(query) {
  const terms = words(query).filter(lunr.stopWordFilter);
  const found = terms.length > 0 ? find(terms).slice(0, RESULTS_MOST) : [];
  document.querySelector("[name=q]").value = query;
  document.querySelector("#count").textContent = `${found.length > 0 ? "The best" : "No"} results for “${query}”`;
  document.querySelector("#results").append(...found.flatMap((section) => result(section, terms)));
}

show(new URLSearchParams(location.search).get("q") ?? "");
