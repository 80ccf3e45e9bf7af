package render

import (
	"bufio"
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
)

// shades go from the smallest values to the largest, which alone has the last one.
var shades, asciiShades = []rune("·░▒▓█"), []rune(".:+*#")

// mark is a value on an axis. Marks are ordered as their values are, null last.
type mark struct {
	null bool
	at   float64 // of numbers and times
	text string
}

func compareMarks(a, b mark) int {
	if a.null != b.null {
		return map[bool]int{true: 1, false: -1}[a.null]
	}
	return cmp.Or(cmp.Compare(a.at, b.at), strings.Compare(a.text, b.text))
}

// place is where a cell of a grid is.
type place struct{ row, column mark }

// gridCell is a number. Its weight decides its shade, and is NaN for null.
type gridCell struct {
	weight float64
	text   string
}

// grid is an answer of two grouping columns and one number.
type grid struct {
	o             Options
	names         [3]string
	rows, columns []mark
	cells         map[place]gridCell
	cohorts       bool // the columns are ages, and the weights are shares of the first
}

// newGrid returns nil unless the answer has three columns, the last of numbers, and each pair of the others once. One name with two
// numbers is told from that by its names, which do not repeat.
func newGrid(t *Table, o Options) *grid {
	fields := t.schema.Fields()
	if len(fields) != 3 || !isNumber(fields[2].Type) || t.rows == 0 {
		return nil
	}
	g := &grid{o: o, cells: map[place]gridCell{}}
	for i, f := range fields {
		g.names[i] = o.Style.Harmless(f.Name, 30)
	}
	for row := range t.head.rows {
		cell := gridCell{math.NaN(), null}
		if col, i := t.value(row, 2); !col.IsNull(i) {
			cell = gridCell{number(col, i), t.text(2, col, i)}
		}
		g.cells[place{t.mark(row, 0), t.mark(row, 1)}] = cell
	}
	if g.findAxes(); int64(len(g.cells)) < t.head.rows || isNumber(fields[1].Type) && len(g.rows) == len(g.cells) {
		return nil
	}
	if fields[0].Type.ID() == arrow.DATE32 && fields[1].Type.ID() == arrow.DATE32 {
		g.byAge()
	}
	return g
}

func (t *Table) mark(row int64, column int) mark {
	col, i := t.value(row, column)
	if col.IsNull(i) {
		return mark{null: true, text: null}
	}
	m := mark{text: t.text(column, col, i), at: float64(instantOf(col, i))}
	if d, ok := col.(*array.Duration); ok {
		m.at = float64(d.Value(i))
	} else if isNumber(col.DataType()) {
		m.at = number(col, i)
	}
	return m
}

func (g *grid) findAxes() {
	rows, columns := map[mark]bool{}, map[mark]bool{}
	for p := range g.cells {
		rows[p.row], columns[p.column] = true, true
	}
	g.rows, g.columns = slices.SortedFunc(maps.Keys(rows), compareMarks), slices.SortedFunc(maps.Keys(columns), compareMarks)
}

// byAge makes cohorts of a grid of days in which each row begins with its own day: its columns then count the periods since.
func (g *grid) byAge() {
	const secondsPerDay = 86_400
	day := func(m mark) time.Time { return time.Unix(int64(m.at)*secondsPerDay, 0).UTC() }
	inMonths := true
	for p := range g.cells {
		if p.row.null || p.column.null || p.column.at < p.row.at || !(g.cells[place{p.row, p.row}].weight > 0) {
			return
		}
		inMonths = inMonths && day(p.row).Day() == 1 && day(p.column).Day() == 1
	}
	aged := map[place]gridCell{}
	for p, cell := range g.cells {
		age, unit := int64(p.column.at-p.row.at), "d"
		if from, to := day(p.row), day(p.column); inMonths {
			age, unit = int64(12*(to.Year()-from.Year())+int(to.Month()-from.Month())), "mo"
		}
		if age > 0 && !math.IsNaN(cell.weight) {
			cell.weight /= g.cells[place{p.row, p.row}].weight
			cell.text = itoa(int64(math.Round(100*cell.weight))) + "%"
		} else {
			cell.weight = math.NaN() // the size of the cohort has no shade
		}
		aged[place{p.row, mark{at: float64(age), text: itoa(age) + unit}}] = cell
	}
	g.cells, g.cohorts = aged, true
	g.findAxes()
}

// draw writes the grid, with the numbers where there is room for them, and returns how many of the answer's rows it has left out.
func (g *grid) draw(out *bufio.Writer, mostRows int) (left int) {
	rows := g.rows[:min(len(g.rows), mostRows)]
	labels := make([]string, len(rows))
	for i, m := range rows {
		labels[i] = g.o.Style.Harmless(m.text, max(8, g.o.Width/4))
	}
	indent := widest(labels)
	widths, numbers := g.widths(g.o.Width - 1 - indent)
	g.head(out, indent, widths)
	low, high, largest := g.extent()
	left = len(g.cells)
	for i, row := range rows {
		line := pad(labels[i], indent, false)
		for k, width := range widths {
			cell, ok := g.cells[place{row, g.columns[k]}]
			if !ok {
				line += strings.Repeat(" ", 1+width)
				continue
			}
			left--
			line += " " + g.cell(cell, width, numbers, low, high)
		}
		out.WriteString(strings.TrimRight(line, " ") + "\n")
	}
	for _, line := range g.legend(largest) {
		out.WriteString(g.o.Style.Paint(Dim, g.o.Style.Harmless(line, g.o.Width-1)) + "\n")
	}
	return left
}

// widths returns how wide the cells are of the columns that have room, and whether they have room for their numbers.
func (g *grid) widths(room int) (widths []int, numbers bool) {
	const longestLabel = 12
	total := 0
	for _, column := range g.columns {
		width := min(Width(column.text), longestLabel)
		for _, row := range g.rows {
			width = max(width, 1+Width(g.cells[place{row, column}].text))
		}
		widths, total = append(widths, width), total+1+width
	}
	if total <= room {
		return widths, true
	}
	width := max(1, min(longestLabel, room/len(g.columns)-1))
	return slices.Repeat([]int{width}, min(len(g.columns), max(1, room/(1+width)))), false
}

// head names the columns. Where the names are wider than the cells, it names those that have room.
func (g *grid) head(out *bufio.Writer, indent int, widths []int) {
	line, at := "", indent
	for k, width := range widths {
		label := g.o.Style.Harmless(g.columns[k].text, max(width, 12))
		if at++; Width(line) < at && at+Width(label) < g.o.Width {
			line = pad(line, at, false) + pad(label, width, true)
		}
		at += width
	}
	out.WriteString(g.o.Style.Paint(Bold, line) + "\n")
}

// extent returns the range of the weights, which zero belongs to, and the first place of the largest; nil if all are null.
func (g *grid) extent() (low, high float64, largest *place) {
	for _, row := range g.rows {
		for _, column := range g.columns {
			cell, ok := g.cells[place{row, column}]
			if !ok || math.IsNaN(cell.weight) {
				continue
			}
			if low = min(low, cell.weight); largest == nil || cell.weight > high {
				high, largest = cell.weight, &place{row, column}
			}
		}
	}
	return low, high, largest
}

func (g *grid) shades() []rune {
	if g.o.Style.ASCII {
		return asciiShades
	}
	return shades
}

func (g *grid) cell(c gridCell, width int, numbers bool, low, high float64) string {
	shade, all := " ", g.shades()
	switch {
	case c.weight == high:
		shade = string(all[len(all)-1])
	case c.weight < high:
		shade = string(all[max(0, min(len(all)-2, int((c.weight-low)/(high-low)*float64(len(all)-1))))])
	}
	if !numbers {
		return g.o.Style.Paint(Cyan, strings.Repeat(shade, width))
	}
	return pad(c.text, width-1, true) + g.o.Style.Paint(Cyan, shade)
}

func (g *grid) legend(largest *place) []string {
	what := "down " + g.names[0] + ", across " + g.names[1]
	if g.cohorts {
		what = "down " + g.names[0] + ", across its age, in % of the first column"
	}
	if largest == nil {
		return []string{what}
	}
	return []string{what, string(g.shades()) + " up to " + g.cells[*largest].text + " at " + largest.row.text + ", " + largest.column.text}
}
