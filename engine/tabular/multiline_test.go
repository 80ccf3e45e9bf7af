package tabular

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
)

// fates returns a character for each line below the header: r begins a row, ! is rejected, and - is neither.
func fates(t *testing.T, text string, in io.Reader) string {
	t.Helper()
	lines := []byte(strings.Repeat("-", strings.Count(strings.TrimSuffix(text, "\n"), "\n")))
	r, err := NewReader(in, Options{Format: CSV})
	if err != nil {
		t.Fatal(err)
	}
	for {
		b, err := r.Next()
		if errors.Is(err, io.EOF) {
			return string(lines)
		}
		if err != nil {
			t.Fatal(err)
		}
		for _, line := range b.Line {
			lines[line-2] = 'r'
		}
		for _, bad := range b.RowErrors {
			lines[bad.Line-2] = '!'
		}
	}
}

func TestStrayQuotesSwallowNoLine(t *testing.T) {
	const many = BatchRows + 500
	rows := strings.Repeat("7,y\n", many)
	for _, c := range []struct{ name, in, want string }{
		{"open to the end", "id,name\n0,k\n1,\"x\n" + rows, "r!" + strings.Repeat("r", many)},
		{"open to a quoted field", "id,name\n1,\"x\n2,y\n3,\"a, b\"\n4,z\n", "!rrr"},
		{"open to a cell of two lines", "id,name\n1,\"x\n2,y\n3,\"a\nb\"\n4,z\n", "!rr-r"},
		{"several open ones", "id,name\n1,\"x\n2,\"y\n3,z\n4,\"w\n5,v", "!!r!r"},
		{"all fields quoted", "\"id\",\"name\"\r\n\"1\",\"x\r\n\"2\",\"y\"\r\n", "!r"},
		{"bars", "id|name|n\n1|\"x|1\n2|y|2\n3|z|3\n", "!rr"},
		{"one column", "id\n\"a\nb\nc\n", "!rr"},
		{"closed by inches, with tabs", "id\tname\na\t\"big\nb\tmid\nc\t27\"\nd\tx\n", "!!!r"},
		{"closed by inches, far below", "id,name\n1,\"big\n" + rows + "3,27\"", strings.Repeat("!", many+2)},
		{"closed in another column", "id,a,b\n1,\"x,5\n2,y,6\n3,z,7\"\n4,w,8\n", "!!!r"},
		{"cut off within a cell", "id,address\n1,x\n2,\"Main St 1\nBerlin, Germany\n", "r!!"},
		{"an address", "id,address\n1,\"Flat 3\n12, High Street\n7, Mitte\"\n2,x\n", "r--r"},
		{"a letter", "id\tnote\tn\n1\t\"Dear Ann,\n\n\tthanks\"\t5\n2\tx\t6\n", "r--r"},
		{"a table of another width", "id,note\n1,\"a,b,c\n1,2,3\n4,5,6\"\n", "r--"},
	} {
		for _, in := range []io.Reader{strings.NewReader(c.in), oneByte{strings.NewReader(c.in)}} {
			if got := fates(t, c.in, in); got != c.want {
				t.Errorf("%s: %.40s, want %.40s", c.name, got, c.want)
			}
		}
	}
}

func TestMultilineOption(t *testing.T) {
	const inches = "id,name\n1,\"big\n2,mid\n3,27\"\n"
	toldCase{inches + "4,\"a,b\"\n", `1 "big | 2 mid | 3 27" | 4 a,b`, ""}.check(t, Options{}, "multiline", "false")
	toldCase{inches, `1 big\n2,mid\n3,27`, ""}.check(t, Options{}, "multiline", "true")
	toldCase{"id,name\na,\"big\nb,27\"\n", `a big\nb,27`, "1 row with a cell whose lines may be rows (line 2)"}.check(t, Options{})
}

func TestLineFeedInACellBetweenCarriageReturns(t *testing.T) {
	toldCase{"id,note\ra,\"x\ny\"\rb,z\r", `a x\ny | b z`, ""}.check(t, Options{})
}

func TestQuotesThatStopAFile(t *testing.T) {
	for in, want := range map[string]string{
		"id,\"name\n1,x\n2,27\"\n3,y\n":            "the header: quotes join lines 1 to 3",
		"a,b\n" + strings.Repeat("x\",\"y\n", 100): "several quotes are not closed",
	} {
		if _, err := dump(strings.NewReader(in), Options{Format: CSV}); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%.30q: %v, want %s", in, err, want)
		}
	}
}

func TestHeaderCellOfSeveralLines(t *testing.T) {
	const in = "id,\"Total \r\nspent\",\"a\tb\",c  d\n1,2,3,4\n"
	for want, keys := range map[string][]string{
		"id|Total spent|a b|c  d":     nil,
		"id|Total \r\nspent|a b|c  d": {"id", "Total \r\nspent"},
	} {
		r, err := NewReader(strings.NewReader(in), Options{Format: CSV, Keys: keys})
		if err == nil {
			_, err = r.Next()
		}
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(r.Columns(), "|"); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
