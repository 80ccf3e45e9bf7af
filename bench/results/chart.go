package results

import (
	"fmt"
	"html"
	"math"
	"slices"
	"strings"
)

// The chart's measures in pixels, and the ends of its logarithmic axis.
const (
	width, margin              = 860, 24
	headerHeight, footerHeight = 34, 28
	bandHeight                 = 112
	minSpeedup, maxSpeedup     = 0.2, 200
)

// Chart returns an SVG with a band for each dataset. Every query is a dot, so the chart cannot favour Muster by a selection.
func (r *Run) Chart() string {
	var svg strings.Builder
	height := headerHeight + len(r.Datasets)*bandHeight + footerHeight
	fmt.Fprintf(&svg, `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" font-family="sans-serif" font-size="12">`+"\n", width, height)
	svg.WriteString(`<rect width="100%" height="100%" fill="#fff"/>` + "\n")
	writeText(&svg, 24, `font-size="15"`, "Speedup in CPU time. Each dot is a query; to the right of 1×, Muster is faster.")
	for i := range r.Datasets {
		fmt.Fprintf(&svg, `<g transform="translate(0 %d)">`+"\n", headerHeight+i*bandHeight)
		r.Datasets[i].writeBand(&svg)
		svg.WriteString("</g>\n")
	}
	origin := fmt.Sprintf("%s; threads per peer: %d", r.origin(), r.PeerThreads)
	writeText(&svg, height-10, `font-size="11" fill="#555"`, origin)
	svg.WriteString("</svg>\n")
	return svg.String()
}

func (d *Dataset) writeBand(svg *strings.Builder) {
	speedups := d.speedups()
	if len(speedups) == 0 {
		return
	}
	kind := "Real data: "
	if d.Generated {
		kind = "Generated data: "
	}
	writeText(svg, 18, `font-weight="bold"`, kind+d.Title)
	writeText(svg, 35, `fill="#333"`, d.summary(speedups))
	for _, tick := range []float64{0.25, 0.5, 1, 2, 5, 10, 20, 50, 100} {
		stroke := "#ddd"
		if tick == 1 {
			stroke = "#333"
		}
		fmt.Fprintf(svg, `<path d="M%d 44 V90" stroke="%s"/><text x="%[1]d" y="103" text-anchor="middle">%[3]g×</text>`+"\n", position(tick), stroke, tick)
	}
	for i, speedup := range speedups {
		fill := "#0b6e4f"
		if speedup < 1 {
			fill = "#d17a22"
		}
		y := 52 + i%4*10 // neighbours take turns in four rows, so that they do not hide each other
		fmt.Fprintf(svg, `<circle cx="%d" cy="%d" r="4" fill="%s" opacity=".8"/>`+"\n", position(speedup), y, fill)
	}
}

// summary describes sorted speedups, of which there is at least one.
func (d *Dataset) summary(speedups []float64) string {
	slower, _ := slices.BinarySearch(speedups, 1)
	peers := strings.Join(d.Databases[1:], " and ")
	if len(d.Databases) > 2 {
		peers = "the faster of " + peers
	}
	use := "not used for tuning"
	if d.UsedForTuning {
		use = "used for tuning"
	}
	return fmt.Sprintf("Median %.1f× against %s. %d queries, %s; slower on %d.", median(speedups), peers, len(speedups), use, slower)
}

// position returns the x of a speedup. One beyond the axis is drawn at its end.
func position(speedup float64) int {
	share := math.Log(speedup/minSpeedup) / math.Log(maxSpeedup/minSpeedup)
	return margin + int(math.Round(min(max(share, 0), 1)*(width-2*margin)))
}

func writeText(svg *strings.Builder, y int, attributes, text string) {
	fmt.Fprintf(svg, `<text x="%d" y="%d" %s>%s</text>`+"\n", margin, y, attributes, html.EscapeString(text))
}
