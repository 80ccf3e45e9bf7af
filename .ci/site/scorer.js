// Ranks the results of the site's search. Sphinx alone scores a page by its single best word
// and breaks ties alphabetically, which puts the numbered design decisions before the manual.
// This file is loaded after Sphinx's searchtools.js, which defines Scorer and Search.

const BACKGROUND_PAGES = /CHANGELOG|CONTRIBUTING|\/(contributing|decisions)\/|\/(architecture|dependencies)$/;

function stemsOf(text) {
  const stemmer = new Stemmer();
  const words = splitQuery(text.toLowerCase()).filter((word) => !stopwords.has(word));
  return new Set(words.map((word) => stemmer.stemWord(word)));
}

// Counts the words of the query in a heading. The fraction favours the shorter of two headings with as many.
function headingScore(heading, query) {
  const stems = [...stemsOf(heading)];
  const matches = stems.filter((stem) => query.has(stem)).length;
  return matches + matches / (stems.length + 1);
}

function bestHeadingScore(page, query) {
  const { docnames, alltitles } = Search._index;
  let best = 0;
  for (const [heading, places] of Object.entries(alltitles)) {
    if (places.some(([file]) => docnames[file] === page)) {
      best = Math.max(best, headingScore(heading, query));
    }
  }
  return best;
}

Scorer.score = ([page, title, , , sphinxScore]) => {
  const query = stemsOf(new URLSearchParams(window.location.search).get("q"));
  const score = sphinxScore + 10 * bestHeadingScore(page, query) + 5 * headingScore(title, query);
  return BACKGROUND_PAGES.test(page) ? score / 4 : score;
};
