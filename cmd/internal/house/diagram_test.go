package house

import (
	"flag"
	"fmt"
	"html"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
)

var rewrite = flag.Bool("rewrite", false, "draw the diagram of the layers again")

const diagramFile = "../../../docs/explanation/layers.svg"

func TestDiagramShowsTheLayers(t *testing.T) {
	want := diagram()
	if *rewrite {
		if err := os.WriteFile(diagramFile, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if readText(t, diagramFile) != want {
		t.Error("the diagram is out of date; run go test ./cmd/internal/house -run Diagram -rewrite")
	}
}

// A package that moves would otherwise inherit the floor of its new parent unnoticed, and stay in the diagram under its old name.
func TestLayersListExistingFoldersOnce(t *testing.T) {
	all := sources(t)
	listed := map[string]bool{}
	for _, l := range layers {
		for _, folder := range slices.Concat(l.floors...) {
			if listed[folder] {
				t.Errorf("%s is listed twice", folder)
			}
			listed[folder] = true
			if !slices.ContainsFunc(all, func(f file) bool { return under(f.dir, folder) }) {
				t.Errorf("the layer %s lists %s, which has no Go files", l.name, folder)
			}
		}
	}
}

// diagram draws each layer as a band, with its name and job on the left and its folders on the right.
func diagram() string {
	const lineHeight, padding, gap, lineLength = 18, 12, 6, 66
	var bands strings.Builder
	top := gap
	for i, l := range layers {
		lines := wrap(shownFolders(i), lineLength)
		height := max(len(lines), 2)*lineHeight + padding
		fmt.Fprintf(&bands, `<g transform="translate(44 %d)">`+"\n", top)
		fmt.Fprintf(&bands, `<rect width="810" height="%d" rx="5" fill="#e8f3ee"/>`+"\n", height)
		fmt.Fprintf(&bands, `<text x="12" y="20" font-size="14" font-weight="bold">%s</text>`+"\n", html.EscapeString(l.name))
		fmt.Fprintf(&bands, `<text x="12" y="38">%s</text>`+"\n", html.EscapeString(l.job))
		for n, line := range lines {
			fmt.Fprintf(&bands, `<text x="315" y="%d" font-family="monospace">%s</text>`+"\n", 20+n*lineHeight, line)
		}
		bands.WriteString("</g>\n")
		top += height + gap
	}
	return fmt.Sprintf(`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 860 %d" font-family="sans-serif" font-size="12">
<rect width="100%%" height="100%%" fill="#fff"/>
<path d="M30 8 V%d m-5 -9 l5 9 l5 -9" fill="none" stroke="#0b6e4f" stroke-width="2"/>
<text transform="translate(20 %d) rotate(-90)" text-anchor="middle">imports point only down</text>
%s</svg>
`, top, top-gap, top/2, &bands)
}

// shownFolders returns the folders of a layer without test helpers. A deep folder is shown as its ancestor on the second level,
// unless that is in another layer.
func shownFolders(layerNumber int) (shown []string) {
	for _, folder := range slices.Concat(layers[layerNumber].floors...) {
		parts := strings.Split(folder, "/")
		ancestor := path.Join(parts[:min(len(parts), 2)]...)
		ancestorLayer, _ := placeOf(ancestor)
		if ancestorLayer == layerNumber || ancestorLayer < 0 {
			folder = ancestor
		}
		isHelper := strings.Contains(folder, "test") || path.Base(folder) == "internal"
		if !isHelper && !slices.Contains(shown, folder) {
			shown = append(shown, folder)
		}
	}
	return shown
}

// wrap joins names into lines of a limited length.
func wrap(names []string, length int) (lines []string) {
	for _, name := range names {
		last := len(lines) - 1
		if last >= 0 && len(lines[last]+", "+name) <= length {
			lines[last] += ", " + name
		} else {
			lines = append(lines, name)
		}
	}
	return lines
}
