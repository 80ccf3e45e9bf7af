package tabular

import (
	"slices"
	"strings"
	"unicode"
)

// wanted are the columns that somebody reads: Options.Only, by their letters. Nil stands for all.
type wanted struct {
	names []string
	first bool
}

func (o *Options) wanted() *wanted {
	if o.Only == nil {
		return nil
	}
	w := &wanted{first: o.OnlyAndFirst}
	for _, name := range slices.Concat(o.Only, o.Dialect.JSON) {
		w.names = append(w.names, lettersOf(name))
	}
	return w
}

// lettersOf returns a name without what may differ between it and the name that it is taken for.
func lettersOf(name string) string {
	return strings.Map(func(r rune) rune {
		if r == '_' || r == '-' || unicode.IsSpace(r) {
			return -1
		}
		return unicode.ToLower(r)
	}, name)
}

// has says whether the column of a name and an index may be read, or what it holds under dotted names.
func (w *wanted) has(column string, index int) bool {
	if w == nil || w.first && index == 0 {
		return true
	}
	column = lettersOf(column)
	return slices.ContainsFunc(w.names, func(name string) bool { return name == column || strings.HasPrefix(name, column+".") })
}

// among says whether all the wanted names are those of some columns. Only then is it sure that a name that cannot be read is none of them.
func (w *wanted) among(fields []field) bool {
	return w != nil && !slices.ContainsFunc(w.names, func(name string) bool {
		return !slices.ContainsFunc(fields, func(f field) bool {
			column := lettersOf(string(f.text))
			return name == column || strings.HasPrefix(name, column+".")
		})
	})
}

// unread returns for each column of a batch whether nobody reads it.
func (w *wanted) unread(b *Batch) []bool {
	out := make([]bool, len(b.Columns))
	for i := range out {
		out[i] = !w.has(b.Columns[i].Name, i)
	}
	return out
}
