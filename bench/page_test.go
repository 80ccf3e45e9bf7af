package bench

import (
	"encoding/xml"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestPublish holds that a page keeps what it says beside the figures, and that the picture is an XML document.
func TestPublish(t *testing.T) {
	page := filepath.Join(t.TempDir(), "page.md")
	if err := os.WriteFile(page, []byte("before\n<!-- measured by x y -->\nold\n<!-- end -->\nafter\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	chart := &Chart{Title: "a < b", Series: []string{"one", "two"}, Bars: []Bar{{"Q1", []float64{0.3, 0}}, {"Q2", []float64{1e9, 1e-9}}}}
	for range 2 {
		if err := Publish(page, "x y", "| new |", chart); err != nil {
			t.Fatal(err)
		}
	}
	text, _ := os.ReadFile(page)
	if got := string(text); !strings.HasPrefix(got, "before\n") || !strings.HasSuffix(got, "<!-- end -->\nafter\n") || strings.Contains(got, "old") || strings.Count(got, "| new |") != 1 {
		t.Errorf("the page says\n%s", got)
	}
	svg, err := os.Open(filepath.Join(filepath.Dir(page), "x-y.svg"))
	if err != nil {
		t.Fatal(err)
	}
	defer svg.Close()
	for d := xml.NewDecoder(svg); err == nil; {
		_, err = d.Token()
	}
	if !errors.Is(err, io.EOF) {
		t.Error(err)
	}
	if err := Publish(page, "another", "", chart); err == nil {
		t.Error("a page without a place for the figures was changed")
	}
}
