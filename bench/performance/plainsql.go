package main

import (
	"context"
	"os"
	"regexp"
	"slices"

	"github.com/musterdb/muster/bench"
	"github.com/musterdb/muster/bench/results"
)

// plainSQL has statements that group, join or partition the wide base by a session, message or order. What stands in braces adds the
// contact to that key. It changes no answer, but lets Muster run the statement for one range of contacts at a time.
var plainSQL = []struct{ name, text string }{
	{"GROUP BY session", "SELECT views, count(*) FROM (SELECT count(*) AS views FROM page_view GROUP BY {contact, }session_id) AS s GROUP BY 1"},
	{"GROUP BY order", "SELECT count(*), max(total) FROM (SELECT sum(amount * quantity) AS total FROM order_line GROUP BY {contact, }order_id) AS o"},
	{"LEFT JOIN by message", "SELECT s.campaign, count(o.time) FROM email_sent AS s " +
		"LEFT JOIN email_opened AS o ON {o.contact = s.contact AND }o.message_id = s.message_id GROUP BY 1"},
	{"EXISTS by session", "SELECT count(*) FROM page_view AS v " +
		"WHERE EXISTS (SELECT 1 FROM cart_added AS c WHERE {c.contact = v.contact AND }c.session_id = v.session_id)"},
	{"row_number by session", "SELECT count(DISTINCT sku) FROM " +
		"(SELECT sku, row_number() OVER (PARTITION BY {contact, }session_id ORDER BY time, sku) AS place FROM product_viewed) AS v WHERE place = 1"},
}

var contactKey = regexp.MustCompile(`\{([^}]*)\}`)

// plainQuestions returns each statement with and without the contact. All databases get the same text.
func plainQuestions() (questions []question) {
	for _, statement := range plainSQL {
		for _, key := range []struct{ name, replacement string }{{", with the contact", "$1"}, {", without", ""}} {
			sql := contactKey.ReplaceAllString(statement.text, key.replacement)
			q := questionOf(statement.name+key.name, sql, sql)
			q.mayWantContacts = true
			questions = append(questions, q)
		}
	}
	return questions
}

// measurePlainSQL has one node, three nodes and DuckDB answer in turns.
func (s *session) measurePlainSQL(ctx context.Context) error {
	b := wideBase(s.contacts / 2)
	files, err := s.files(ctx, b.gen)
	if err != nil {
		return err
	}
	single, err := s.startLoaded(ctx, files, uncached)
	if err != nil {
		return err
	}
	defer single.close()
	cluster, err := s.startLoaded(ctx, files, uncached)
	if err != nil {
		return err
	}
	defer cluster.close()
	if err := cluster.growToThree(ctx); err != nil {
		return err
	}
	duck, err := s.openPython("duckdb", files, duckSays, b.duckLoad(files))
	if err != nil {
		return err
	}
	defer duck.close()
	if err := settleAll(ctx, cluster, single); err != nil {
		return err
	}
	questions := plainQuestions()
	peers := []peer{single, cluster, duck}
	figures, err := measure(ctx, b.gen, questions, peers, s.runs, os.Stderr)
	if err != nil {
		return err
	}
	table := s.table("plain-sql", "CPU ms, on "+results.Number(float64(b.gen.Contacts))+" contacts with URLs and ids")
	for i, q := range questions {
		for p, runs := range figures[i].runs {
			table.Set(q.Name, peers[p].name(), bench.Milliseconds(slices.Min(runs)))
		}
	}
	return nil
}
