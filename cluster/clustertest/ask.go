package clustertest

import (
	"strings"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/storage/schema"
)

// Try carries out a statement through node i. The answer is its message, or a line for each row with blanks between the values.
func (c *Cluster) Try(i int, base, statement string) (string, error) {
	var answer lines
	_, err := c.Service(i).Local().Query(c.t.Context(), api.Request{Base: base, Text: statement}, &answer)
	return strings.Join(answer, "\n"), err
}

// Ask is Try for a statement that must succeed.
func (c *Cluster) Ask(i int, base, statement string) string {
	c.t.Helper()
	answer, err := c.Try(i, base, statement)
	if err != nil {
		c.t.Fatalf("%s through %s: %v", statement, Name(i), err)
	}
	return answer
}

// Schema returns the schema of a base as node i has it, once that node has caught up with the catalog.
func (c *Cluster) Schema(i int, base string) *schema.Schema {
	c.t.Helper()
	if err := c.Node(i).SyncCatalog(c.t.Context()); err != nil {
		c.t.Fatalf("the catalog of %s: %v", Name(i), err)
	}
	sch, err := c.Node(i).Schema(base)
	if err != nil {
		c.t.Fatalf("the schema of %s: %v", Name(i), err)
	}
	return sch
}

// lines is an api.Sink.
type lines []string

// Begin ignores the names of the columns.
func (*lines) Begin(*arrow.Schema) error { return nil }

// Record adds a line for each row.
func (l *lines) Record(rec arrow.Record) error {
	for row := range int(rec.NumRows()) {
		var values []string
		for _, column := range rec.Columns() {
			values = append(values, strings.Clone(column.ValueStr(row)))
		}
		*l = append(*l, strings.Join(values, " "))
	}
	return nil
}

// Message adds a line.
func (l *lines) Message(text string) error {
	*l = append(*l, text)
	return nil
}
