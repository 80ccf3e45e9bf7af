package render

import (
	"bufio"
	"slices"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"
)

// funnelColumns end the answer to FUNNEL. Those before them name its groups.
var funnelColumns = []string{"step", "contacts", "median_time", "share_of_first", "share_of_previous"}

func isFunnel(t *Table) bool {
	fields := t.schema.Fields()
	groups := len(fields) - len(funnelColumns)
	return groups >= 0 && t.rows > 0 && slices.EqualFunc(fields[groups:], funnelColumns, func(f arrow.Field, name string) bool { return f.Name == name }) &&
		isNumber(fields[groups+3].Type)
}

// funnel draws the first rows of the answer to FUNNEL: for each step a bar of its share of the first, and the time to it.
func (t *Table) funnel(out *bufio.Writer, o Options, rows int64) {
	groups := t.schema.NumFields() - len(funnelColumns)
	var labels, counts, percents, times []string
	var shares []float64
	for row := range rows {
		label := ""
		for column := range groups {
			label += t.mark(row, column).text + " "
		}
		share, took := t.mark(row, groups+3), t.mark(row, groups+2)
		if !share.null {
			share.text = strconv.FormatFloat(100*share.at, 'f', 1, 64) + "%"
		}
		if took.text = "after " + leadingUnits(took.text); took.null {
			took.text = ""
		}
		labels = append(labels, o.Style.Harmless(label, max(8, o.Width/4))+t.mark(row, groups).text)
		counts, percents, times, shares = append(counts, t.mark(row, groups+1).text), append(percents, share.text), append(times, took.text), append(shares, share.at)
	}
	room := o.Width - 1 - widest(labels) - widest(counts) - widest(percents) - 5
	if room-1-widest(times) >= minBar {
		room -= 1 + widest(times)
	} else {
		clear(times)
	}
	room = min(max(room, 1), maxBar)
	for i, label := range labels {
		line := pad(label, widest(labels), true) + "  " + pad(counts[i], widest(counts), true) + "  " + pad(percents[i], widest(percents), true) + " "
		bar := o.Style.bar(shares[i], 0, 1, room)
		if line += o.Style.Paint(Cyan, bar); times[i] != "" {
			line += strings.Repeat(" ", 1+max(0, room-Width(bar))) + o.Style.Paint(Dim, times[i])
		}
		out.WriteString(strings.TrimRight(line, " ") + "\n")
	}
}

// leadingUnits cuts a duration down to its two largest units.
func leadingUnits(duration string) string {
	units := strings.Fields(duration)
	return strings.Join(units[:min(len(units), 2)], " ")
}
