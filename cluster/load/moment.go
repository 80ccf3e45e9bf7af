package load

import (
	"strings"

	"github.com/musterdb/muster/cluster/intake/rowhash"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
)

// An event whose other cells have changed is still known by its moment: the cells from which its contact and its time are taken.

// moments tells the moments of the rows of one batch.
type moments struct{ contact, time []*tabular.Column }

func momentsOf(stmt *ast.CopyFrom, b *tabular.Batch) moments {
	return moments{columnsFor("contact", stmt, b), columnsFor("time", stmt, b)}
}

// assigned returns what the statement's list says of a name.
func assigned(name string, stmt *ast.CopyFrom) []ast.Assign {
	for i, a := range stmt.Map {
		if strings.EqualFold(ast.Dotted(a.Name.Parts), name) {
			return stmt.Map[i : i+1]
		}
	}
	return nil
}

// columnsFor returns the columns from which a name is taken.
func columnsFor(name string, stmt *ast.CopyFrom, b *tabular.Batch) (out []*tabular.Column) {
	names := []string{name}
	if list := assigned(name, stmt); list != nil {
		names = columnsIn(list)
	}
	for _, name := range names {
		for i := range b.Columns {
			if strings.EqualFold(b.Columns[i].Name, name) {
				out = append(out, &b.Columns[i])
			}
		}
	}
	return out
}

// at returns the moment of row i, 0 if no column says who it is about.
func (m moments) at(i int) (hash uint64) {
	if len(m.contact) == 0 {
		return 0
	}
	for _, c := range m.contact {
		if !c.Null(i) {
			hash = rowhash.Pair(hash, rowhash.Cell(c, i))
		}
	}
	for _, c := range m.time {
		switch {
		case c.Null(i):
		case c.Untyped:
			hash = rowhash.Pair(hash, minuteOf(c.Texts.At(i)))
		default:
			hash = rowhash.Pair(hash, rowhash.Cell(c, i))
		}
	}
	return hash
}

// minuteOf returns a hash of a time that survives a spreadsheet, which saves 2026-01-02 10:30:15 as 02.01.26 10:30. It is that of
// the three numbers of the date in any order, of hour and minute, and of the letters before them, which may name a month.
func minuteOf(text []byte) (hash uint64) {
	const ofDate, ofMinute = 3, 5 // numbers
	for i, numbers := 0, 0; i < len(text) && numbers < ofMinute; {
		if c := text[i]; c-'0' > 9 {
			if c >= 'A' && c != 'T' && c != 'Z' {
				hash += rowhash.Pair(ofMinute, uint64(c))
			}
			i++
			continue
		}
		n := uint64(0)
		for ; i < len(text) && text[i]-'0' <= 9; i++ {
			n = 10*n + uint64(text[i]-'0')
		}
		if numbers < ofDate && 1900 <= n && n < 2100 {
			n %= 100
		}
		if numbers++; n > 0 {
			hash += rowhash.Pair(uint64(max(numbers-ofDate, 0)), n)
		}
	}
	return hash
}
