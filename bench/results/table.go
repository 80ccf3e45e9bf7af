package results

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Table has figures whose units stand in its title, columns or labels.
type Table struct {
	Title   string   `json:"title"`
	Columns []string `json:"columns"`
	Rows    []Row    `json:"rows"`
}

// Row has a value for each column in which it was measured.
type Row struct {
	Label  string             `json:"label"`
	Values map[string]float64 `json:"values"`
}

// Set puts a value into a cell. A new row or column comes last.
func (t *Table) Set(label, column string, value float64) {
	if !slices.Contains(t.Columns, column) {
		t.Columns = append(t.Columns, column)
	}
	i := slices.IndexFunc(t.Rows, func(r Row) bool { return r.Label == label })
	if i < 0 {
		i = len(t.Rows)
		t.Rows = append(t.Rows, Row{label, map[string]float64{}})
	}
	t.Rows[i].Values[column] = math.Round(value*1000) / 1000
}

// Markdown returns the table with rounded values.
func (t *Table) Markdown() string {
	var out strings.Builder
	fmt.Fprintf(&out, "| %s | %s |\n", t.Title, strings.Join(t.Columns, " | "))
	fmt.Fprintf(&out, "|---|%s\n", strings.Repeat("--:|", len(t.Columns)))
	for _, row := range t.Rows {
		fmt.Fprintf(&out, "| %s |", row.Label)
		for _, column := range t.Columns {
			if value, measured := row.Values[column]; measured {
				out.WriteString(" " + Number(value))
			}
			out.WriteString(" |")
		}
		out.WriteString("\n")
	}
	return out.String()
}

// Number writes a figure with two or three significant digits, because a second run would not repeat more.
func Number(x float64) string {
	switch {
	case x < 1:
		return fmt.Sprintf("%.2f", x)
	case x < 10:
		return fmt.Sprintf("%.1f", x)
	}
	unit := max(1, math.Pow10(int(math.Log10(x))-2))
	digits := strconv.Itoa(int(math.Round(x/unit) * unit))
	for i := len(digits) - 3; i > 0; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	return digits
}

var recordedPlace = regexp.MustCompile(`(?s)(<!-- recorded(, if measured)?: (\S+) -->).*?<!-- end -->`)

// Fill returns a page with the table NAME between each <!-- recorded: NAME --> and <!-- end -->.
// The name origin stands for the run's date, program and machine.
// A place that begins with <!-- recorded, if measured: NAME --> is left empty if the run has no such table.
func (r *Run) Fill(page string) (filled string, err error) {
	if !recordedPlace.MatchString(page) {
		return "", errors.New("the page has no place for a table; add the lines <!-- recorded: NAME --> and <!-- end -->")
	}
	filled = recordedPlace.ReplaceAllStringFunc(page, func(place string) string {
		match := recordedPlace.FindStringSubmatch(place)
		opening, optional, name := match[1], match[2] != "", match[3]
		var content string
		switch table := r.Tables[name]; {
		case name == "origin":
			content = "The run: " + r.origin() + ".\n"
		case table != nil:
			content = table.Markdown()
		case optional:
			return opening + "\n<!-- end -->"
		default:
			err = errors.Join(err, fmt.Errorf("the run has no table %s; record the part that measures it", name))
		}
		return opening + "\n\n" + content + "\n<!-- end -->"
	})
	return filled, err
}
