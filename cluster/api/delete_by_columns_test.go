package api

import (
	"fmt"
	"strings"
	"testing"

	"github.com/musterdb/muster/query/ast"
)

func TestDeleteEventsBySeveralColumns(t *testing.T) {
	t.Parallel()
	s := openService(t)
	converse(t, s, "CREATE EVENT buy (n INT, eid INT, x TEXT, y TEXT, k KEY, f FLOAT)")
	for condition, left := range map[string]string{
		"(contact, eid) IN (SELECT contact, eid FROM buy WHERE n IN (1, 4))":                                    "2; 3; 5",
		"(buy.contact, buy.eid) IN (SELECT c.id, eid FROM buy u JOIN contacts c ON c.id = u.contact AND n = 2)": "1; 3; 4; 5",
		"(contact, eid) NOT IN (SELECT contact, eid FROM buy WHERE n = 1)":                                      "1; 5",
		"(contact, eid) IN (SELECT contact, eid FROM buy WHERE FALSE)":                                          "1; 2; 3; 4; 5",
		"(contact, eid) IN (SELECT contact, eid FROM buy) AND n > 1":                                            "1; 5",
		"(contact, time) IN (SELECT contact, min(time) FROM buy GROUP BY 1)":                                    "3; 4; 5",
		"(x, y) IN (SELECT x, y FROM buy WHERE n = 1) OR n = 5":                                                 "2; 3; 4",
		"(x, coalesce(y, 'none')) IN (SELECT x, 'none' FROM buy)":                                               "1; 2; 4; 5",
	} {
		converse(t, s, `DELETE FROM buy WHERE TRUE
			INSERT INTO buy (n, contact, eid, x, y, k, f, time) VALUES (1, 'a', 11, 'p:', 'q', 'u', 0.3, '2025-01-01T00:00:00.001Z')
			INSERT INTO buy (n, contact, eid, x, y, k, f, time) VALUES (2, 'a1', 1, 'p', ':q', 'u', 0.3, '2025-01-01T00:00:00.002Z')
			INSERT INTO buy (n, contact, eid, x, k, f, time) VALUES (3, 'a', 2, 'p', 'v', 0.30000000000000004, '2025-01-01T00:00:00.002Z')
			INSERT INTO buy (n, contact, eid, y) VALUES (4, 'a1', 2, 'p'), (5, 'a', NULL, NULL)`)
		request := Request{Base: "shop", Text: "DELETE FROM buy WHERE " + condition, Dialect: ast.PostgreSQL}
		if _, err := s.Query(t.Context(), request, noAnswer{}); err != nil {
			t.Errorf("%s: %v", condition, err)
		}
		converse(t, s, "SELECT n FROM buy ORDER BY n => "+left)
	}
	for _, column := range []string{"k", "f"} {
		text := fmt.Sprintf("DELETE FROM buy WHERE (contact, %s) IN (SELECT contact, %[1]s FROM buy)", column)
		_, err := s.Query(t.Context(), Request{Base: "shop", Text: text, Dialect: ast.PostgreSQL}, noAnswer{})
		if !strings.Contains(fmt.Sprint(err), "list its rows") {
			t.Errorf("%s: %v", text, err)
		}
	}
}
