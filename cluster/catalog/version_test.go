package catalog

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/replica/command"
)

// apply returns what a command does, or the error that it stops the group with.
func apply(c *Catalog, index uint64, kind uint8, text string) (out any, stopped error) {
	defer func() {
		if p := recover(); p != nil {
			stopped = p.(error)
		}
	}()
	return c.Apply(index, &command.Command{Kind: kind, Payload: []byte(text)}), nil
}

// TestReleasedCommands applies the logs that released programs wrote: every command takes effect, and the image is read back.
// The files are the commands of the meta group's log, each behind its index.
func TestReleasedCommands(t *testing.T) {
	for file, want := range map[string]string{
		"format-3.txt": "[open_one v3 2 0 0] [shop v30 9 5 2]",
		"format-4.txt": "[open_one v5 2 0 0] [shop v30 9 5 2]",
	} {
		log, err := os.ReadFile("testdata/" + file)
		if err != nil {
			t.Fatal(err)
		}
		c := New()
		for line := range strings.Lines(string(log)) {
			at, text, _ := strings.Cut(line, " ")
			index, err := strconv.ParseUint(at, 10, 64)
			if err != nil {
				t.Fatal(err)
			}
			out, stopped := apply(c, index, KindCatalog, text)
			if err, refused := out.(error); refused || stopped != nil {
				t.Fatalf("%s, index %d: %v %v", file, index, err, stopped)
			}
		}
		back := New()
		if err := back.Restore(bytes.NewReader(written(t, c))); err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, s := range back.Bases() {
			got = append(got, fmt.Sprintf("[%s v%d %d %d %d]", s.Name, s.Version, len(s.Attrs), len(s.Segments), len(s.Tables)))
		}
		if strings.Join(got, " ") != want || back.ClusterVersion() != 1 {
			t.Errorf("%s: %s in version %d of the cluster, want %s", file, got, back.ClusterVersion(), want)
		}
	}
}

// TestNewerCommandsStop: a command that this program knows in part only is neither carried out nor refused.
func TestNewerCommandsStop(t *testing.T) {
	const options = `"options":{"TimeZone":"UTC","Spread":1}`
	for name, c := range map[string]struct {
		kind       uint8
		text, want string
	}{
		"kind":         {7, `{"op":"create_base","name":"b",` + options + `}`, "kind 7"},
		"operation":    {KindCatalog, `{"op":"split_base","name":"b"}`, `"split_base"`},
		"field":        {KindCatalog, `{"op":"create_base","name":"b","quota":5,` + options + `}`, `"quota"`},
		"inner field":  {KindCatalog, `{"op":"create_base","name":"b","options":{"Spread":1,"Region":"eu"}}`, `"Region"`},
		"version":      {KindCatalog, `{"version":2,"op":"create_base","name":"b",` + options + `}`, "version 2"},
		"cluster":      {KindCatalog, `{"op":"raise_cluster","cluster":99}`, "version 99 of the cluster"},
		"another type": {KindCatalog, `{"op":"create_base","name":["b"],` + options + `}`, "array"},
	} {
		cat := New()
		out, stopped := apply(cat, 1, c.kind, c.text)
		if !errors.Is(stopped, command.ErrVersion) || !strings.Contains(stopped.Error(), c.want) || len(cat.Bases()) > 0 {
			t.Errorf("%s: it answered %v and stopped with %v", name, out, stopped)
		}
	}
}

// TestNewerImage: an image with something that this program does not know is not read.
func TestNewerImage(t *testing.T) {
	img := string(written(t, filled(t)))
	for name, newer := range map[string]string{
		"field":       strings.Replace(img, `{"next_base"`, `{"regions":[],"next_base"`, 1),
		"inner field": strings.Replace(img, `"Spread":`, `"Region":"eu","Spread":`, 1),
		"cluster":     strings.Replace(img, `{"next_base"`, `{"cluster":99,"next_base"`, 1),
		"rows":        strings.Replace(img, "MUSTROW2", "MUSTROW3", 1),
	} {
		if newer == img {
			t.Fatalf("%s: the image has no such place", name)
		}
		c := filled(t)
		if err := c.Restore(strings.NewReader(newer)); !errors.Is(err, command.ErrVersion) || len(c.Bases()) == 0 {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// The file is the image of filled as the data formats before 14 wrote it, with the whole state in its first line.
func TestAnImageWithoutPartsIsRead(t *testing.T) {
	img, err := os.ReadFile("testdata/without-parts.image")
	if err != nil || !bytes.Contains(img, []byte("MUSTROW1")) {
		t.Fatalf("the file is no such image: %v", err)
	}
	c := New()
	if err := c.Restore(bytes.NewReader(img)); err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(written(t, c), written(t, filled(t))) {
		t.Error("the catalog differs from the one that the same commands make")
	}
}
