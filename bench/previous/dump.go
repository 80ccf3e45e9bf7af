package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
)

// record is a row of an answer. Its values keep their spelling, so that null is not the empty text and no digit is lost.
type record map[string]json.RawMessage

func (r record) text(column string) string {
	var text string
	if json.Unmarshal(r[column], &text) != nil {
		return string(r[column])
	}
	return text
}

// line leaves out nulls, so that a new column does not make every row differ.
func (r record) line() string {
	var values []string
	for _, column := range slices.Sorted(maps.Keys(r)) {
		if value := string(r[column]); value != "null" {
			values = append(values, column+"="+value)
		}
	}
	return strings.Join(values, " ")
}

// records returns the rows of a statement that must succeed.
func (in *instance) records(base, statement string) (rows []record, err error) {
	o, err := in.request(http.MethodPost, "/v1/query?format=ndjson&base="+url.QueryEscape(base), nil, statement)
	if err != nil {
		return nil, err
	}
	if o.status != succeeded {
		return nil, fmt.Errorf("%s: %s: %s", statement, o.status, o.message)
	}
	for line := range strings.Lines(o.answer) {
		var row record
		if err := json.Unmarshal([]byte(line), &row); err != nil {
			return nil, fmt.Errorf("%s: %w", statement, err)
		}
		rows = append(rows, row)
	}
	// The last line is no row: it says whether the answer is whole.
	if len(rows) == 0 || rows[len(rows)-1]["@end"] == nil {
		return nil, fmt.Errorf("%s: the answer broke off", statement)
	}
	return rows[:len(rows)-1], nil
}

// listings say what a base holds. The first of the columns has the name by which the query reads the contents.
var listings = []struct {
	show    string
	columns []string
	query   string
}{
	{"SHOW ATTRIBUTES", []string{"attribute", "type"}, ""},
	{"SHOW EVENTS", []string{"event", "property", "type"}, "SELECT * FROM "},
	{"SHOW OBJECTS", []string{"object", "property", "type"}, "SELECT * FROM "},
	{"SHOW SEGMENTS", []string{"segment", "kind"}, "SELECT id FROM contacts WHERE IN SEGMENT "},
	{"SHOW LOOKUPS", []string{"lookup", "columns", "rows"}, "SELECT * FROM "},
	{"SHOW LISTS", []string{"list", "values"}, ""},
}

// dump returns a line for each column, row and member that the server has stored.
func (in *instance) dump() (lines []string, err error) {
	bases, err := in.records("", "SHOW BASES")
	if err != nil {
		return nil, err
	}
	for _, row := range bases {
		base := row.text("base")
		if in.scenario.demo && base == demoBase {
			continue
		}
		ofBase, err := in.dumpBase(base)
		if err != nil {
			return nil, err
		}
		for _, line := range ofBase {
			lines = append(lines, base+"."+in.maskClock(line))
		}
	}
	slices.Sort(lines)
	return lines, nil
}

// inQuotes writes a name for use in quotes. A point stands between a waterfall and its step.
var inQuotes = strings.NewReplacer(`"`, `""`, ".", `"."`)

func (in *instance) dumpBase(base string) (lines []string, err error) {
	contents := map[string]string{"SELECT * FROM contacts": "contacts"}
	clocked := []string{"created_at"} // attributes that may follow the clock
	keys := map[string]string{}       // of the look-ups
	for _, listing := range listings {
		rows, err := in.records(base, listing.show)
		if err != nil {
			return nil, err
		}
		for _, row := range rows {
			if lookup := row.text("lookup"); lookup != "" {
				keys[lookup] = row.text("key")
			}
			if row.text("expression") != "" {
				clocked = append(clocked, row.text("attribute"))
			}
			maps.DeleteFunc(row, func(column string, _ json.RawMessage) bool { return !slices.Contains(listing.columns, column) })
			lines = append(lines, "schema: "+row.line())
			if name := row.text(listing.columns[0]); listing.query != "" {
				contents[listing.query+`"`+inQuotes.Replace(name)+`"`] = name
			}
		}
	}
	for query, name := range contents {
		rows, err := in.records(base, query)
		if err != nil {
			return nil, err
		}
		for _, row := range rows {
			if name == "contacts" {
				maps.DeleteFunc(row, func(column string, _ json.RawMessage) bool { return slices.Contains(clocked, column) })
			}
			if key := keys[name]; row[key] != nil { // 9 and "9" name one row; the queries compare the type
				row[key] = json.RawMessage(row.text(key))
			}
			lines = append(lines, name+": "+row.line())
		}
	}
	return lines, nil
}
