package api

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/musterdb/muster/storage/schema"
)

// snapshotLog counts the images that each group writes.
type snapshotLog struct {
	mu      sync.Mutex
	byGroup map[string]int
}

func (l *snapshotLog) Write(line []byte) (int, error) {
	var entry struct{ Msg, Group string }
	err := json.Unmarshal(line, &entry)
	l.mu.Lock()
	defer l.mu.Unlock()
	if entry.Msg == "snapshot written" {
		l.byGroup[entry.Group]++
	}
	return len(line), err
}

func (l *snapshotLog) take() map[string]int {
	l.mu.Lock()
	defer l.mu.Unlock()
	defer clear(l.byGroup)
	return maps.Clone(l.byGroup)
}

func TestErasingAThousandContactsWritesEachShardOnce(t *testing.T) {
	p := newPlatform(t)
	images := &snapshotLog{byGroup: map[string]int{}}
	p.cfg.Logger = slog.New(slog.NewJSONHandler(images, nil))
	p.restart()
	var rows strings.Builder
	var ids []string
	for i := range 3000 {
		fmt.Fprintf(&rows, `{"id":"c%d","n":%d}`+"\n", i, 1000+i)
		ids = append(ids, fmt.Sprintf("'c%d'", i))
	}
	p.check(p.upload("b", rows.String()))
	for _, text := range []string{
		"DELETE CONTACT " + strings.Join(ids[:1000], ", ") + " NOW",
		"DELETE FROM contacts WHERE n >= 3000 NOW SUPPRESS (id)",
	} {
		images.take()
		p.run("b", text)
		written := images.take()
		delete(written, "meta")
		if len(written) != schema.Groups || slices.Max(slices.Collect(maps.Values(written))) != 1 {
			t.Errorf("%.30s has written %v", text, written)
		}
	}
	p.want("b", "COUNT TRUE", "1100")
}

func TestCreatingABaseLooksAtNoOtherNames(t *testing.T) {
	p := openPlatform(t, "")
	bases := 0
	create := func() {
		bases++
		p.run("", fmt.Sprintf("CREATE BASE tenant%d WITH (spread = 1)", bases))
	}
	first := testing.AllocsPerRun(20, create)
	for range 500 {
		create()
	}
	if last := testing.AllocsPerRun(20, create); last > 2*first {
		t.Errorf("the first bases took %.0f allocations each, and the last %.0f", first, last)
	}
}
