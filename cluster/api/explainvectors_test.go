package api

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/node"
)

const rowByRow = "row by row"

// TestCookbookIsNotRowByRow explains each recipe of the cookbook over its own base.
func TestCookbookIsNotRowByRow(t *testing.T) {
	t.Parallel()
	s, base, explained := serve(t, node.Config{}), "", 0
	statement := regexp.MustCompile(`(?m)^((?:USE|CREATE|ALTER|UPSERT|TRACK|DELETE|COUNT) .*?);(?: -- .*)?$`)
	for _, file := range []string{"cookbook.muster", "cookbook.md"} {
		text, err := os.ReadFile("../../docs/reference/" + file)
		if err != nil {
			t.Fatal(err)
		}
		for _, found := range statement.FindAllStringSubmatch(string(text), -1) {
			switch verb, rest, _ := strings.Cut(found[1], " "); verb {
			case "USE":
				base = rest
			case "COUNT":
				explained++
				if how := must(t, s, base, "EXPLAIN "+found[1]); strings.Contains(how, rowByRow) {
					t.Errorf("%s\n%s", found[1], how)
				}
			default:
				must(t, s, base, found[1])
			}
		}
	}
	if explained < 60 {
		t.Errorf("only %d recipes were found", explained)
	}
}

// TestExplainSaysRowByRow has conditions of each kind that runs on vectors, and of the kinds that do not.
func TestExplainSaysRowByRow(t *testing.T) {
	t.Parallel()
	s := explainBase(t)
	must(t, s, "shop", "CREATE ATTRIBUTE tags SET")
	must(t, s, "shop", "CREATE ATTRIBUTE likes SET")
	must(t, s, "shop", "UPSERT CONTACT 'c1' SET tags = set('a'), likes = set('a', 'b')")
	for condition, want := range map[string]bool{
		"avg(purchase.amount) > 20":                                  false,
		"distinct(purchase.kind) >= 2 AND gap(purchase) > 2d":        false,
		"hour(mode(purchase.time)) = hour(now())":                    false,
		"last(purchase).kind = first(purchase).kind":                 false,
		"'likes_' || mode(purchase.kind WITHIN 365d) = 'likes_web'":  false,
		"median(purchase.amount) > age * 2 / 3":                      false,
		"DID purchase[amount * 2 > contact.age] ON AT LEAST 2 DAYS":  false,
		"DID refund WITHIN 7d AFTER first(purchase).time":            false,
		"share(purchase[weekday(time) > 5]) > 0.5 OR size(tags) > 1": false,
		"regexp_replace(country, 'P', 'p') = 'pL'":                   false,
		"tags HAS ANY likes":                                         true,
		"regexp_replace(country || name, 'P', 'p') = 'pL'":           true,
		"regexp_replace(id, 'c', '') = '7'":                          true,
	} {
		if how := must(t, s, "shop", "EXPLAIN COUNT "+condition); strings.Contains(how, rowByRow) != want {
			t.Errorf("%s: row by row should be %v\n%s", condition, want, how)
		}
	}
}
