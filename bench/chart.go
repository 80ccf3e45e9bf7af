package bench

import (
	"fmt"
	"html"
	"io"
	"math"
)

// Chart is a picture of times as bars on a logarithmic scale: what is ten times as fast is one step shorter.
type Chart struct {
	Title  string
	Series []string // names of the values of a bar, at most five
	Bars   []Bar
}

// Bar is a question with its time in ms in each series; 0: it has none.
type Bar struct {
	Name   string
	Values []float64
}

// Add shows the medians of timings as another series. The questions are those of the series before.
func (c *Chart) Add(series string, timings []Timing) {
	c.Series = append(c.Series, series)
	for i := range timings {
		if i == len(c.Bars) {
			c.Bars = append(c.Bars, Bar{Name: timings[i].Name})
		}
		c.Bars[i].Values = append(c.Bars[i].Values, timings[i].Runs.Median().Seconds()*1000)
	}
}

// The picture's measures in pixels, and the scale's ends in powers of ten of a millisecond.
const (
	chartWidth, chartLeft, chartTop = 860, 110, 64
	barHeight, barGap               = 9, 7
	scaleFrom, scaleTo              = -2, 4
)

var seriesColors = []string{"#0b6e4f", "#d17a22", "#8d99ae", "#5465a3", "#a4454f"}

// Write writes the chart as SVG.
func (c *Chart) Write(w io.Writer) error {
	group := barHeight*len(c.Series) + barGap
	height := chartTop + group*len(c.Bars) + 24
	fmt.Fprintf(w, `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" font-family="sans-serif" font-size="11">`+"\n", chartWidth, height)
	fmt.Fprintf(w, `<rect width="%d" height="%d" fill="#fff"/><text x="8" y="18" font-size="14">%s</text>`+"\n", chartWidth, height, html.EscapeString(c.Title))
	for i, name := range c.Series {
		x := 8 + i*165
		fmt.Fprintf(w, `<rect x="%d" y="28" width="10" height="10" fill="%s"/><text x="%d" y="37">%s</text>`+"\n", x, seriesColors[i%len(seriesColors)], x+14, html.EscapeString(name))
	}
	for power := scaleFrom; power <= scaleTo; power++ {
		x := along(math.Pow(10, float64(power)))
		fmt.Fprintf(w, `<path d="M%.0f %d V%d" stroke="#ddd"/><text x="%.0f" y="%d" text-anchor="middle" fill="#555">%g ms</text>`+"\n",
			x, chartTop-6, height-20, x, height-6, math.Pow(10, float64(power)))
	}
	for i, bar := range c.Bars {
		y := chartTop + i*group
		fmt.Fprintf(w, `<text x="%d" y="%d" text-anchor="end">%s</text>`+"\n", chartLeft-6, y+group/2, html.EscapeString(bar.Name))
		for k, v := range bar.Values {
			if v > 0 {
				fmt.Fprintf(w, `<rect x="%d" y="%d" width="%.1f" height="%d" fill="%s"><title>%.3g ms</title></rect>`+"\n",
					chartLeft, y+k*barHeight, max(along(v)-chartLeft, 1), barHeight-1, seriesColors[k%len(seriesColors)], v)
			}
		}
	}
	_, err := fmt.Fprintln(w, "</svg>")
	return err
}

// along returns where a time in ms lies on the scale.
func along(ms float64) float64 {
	part := (math.Log10(ms) - scaleFrom) / (scaleTo - scaleFrom)
	return chartLeft + min(max(part, 0), 1)*(chartWidth-chartLeft-20)
}
