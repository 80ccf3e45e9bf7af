package scenario_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/testseed"
)

func TestDamagedFileCostsOnlyItsShard(t *testing.T) {
	for _, part := range []string{"d00/parts/shard-1.*", "d00/parts/shard-1-head.*", "d00/parts/shard-1-c0-*", "d00/parts/live-1.*", "d00/parts/shard-1.*.a", "meta/parts/base-1.*.a"} {
		for _, ending := range []string{"kill", "stop"} {
			t.Run(strings.Split(filepath.Base(part), "-")[0]+" "+ending, func(t *testing.T) {
				if ending == "stop" {
					testseed.SkipIfQuick(t)
				}
				f := newRestoring(t)
				if strings.Contains(part, "shard-1-") {
					f.cfg.Limits.LargeShardSize = 1
					f.restart()
				}
				f.do("CREATE LIVE SEGMENT s AS ok; CREATE TRIGGER t ON SEGMENT s" + f.to + "; CREATE BASE neighbour WITH (spread = 16); CREATE BASE gone WITH (spread = 16)")
				write := func(prefix string) {
					var rows []string
					for i := range 100 {
						rows = append(rows, fmt.Sprintf("('%s%d')", prefix, i))
					}
					for _, base := range []string{"shop", "neighbour"} {
						mustAsk(t, f.s, base, "INSERT INTO contacts (id) VALUES "+strings.Join(rows, ", "))
					}
				}
				write("imaged")
				f.backUpBase("shop")
				f.do("DROP BASE gone NOW") // it leaves each group one image, and no log before it
				write("logged")
				if ending == "kill" {
					killed := t.TempDir()
					f.check(os.CopyFS(killed, os.DirFS(f.cfg.Dir)))
					f.cfg.Dir = killed
				}
				f.close()
				files, _ := filepath.Glob(filepath.Join(f.cfg.Dir, part))
				if len(files) == 0 {
					t.Fatal("there is no such file")
				}
				for _, file := range files {
					f.check(os.Truncate(file, 20))
				}
				isMirrored := strings.HasSuffix(part, ".a")
				if !isMirrored {
					if _, err := node.Open(f.cfg); !strings.Contains(fmt.Sprint(err), "belongs to the base shop") {
						t.Fatalf("the start ends with %v", err)
					}
					f.cfg.Recover = true
				}
				f.open()
				if notes := fmt.Sprint(f.node.Notes()); strings.Contains(notes, "--base shop") == isMirrored || strings.Contains(notes, "neighbour") {
					t.Errorf("the notes are %s", notes)
				}
				if st := f.node.Status(); isMirrored && st.AlarmKinds[node.AlarmReplica] != 1 {
					t.Errorf("a damaged copy raises the alarms %q", st.Alarms)
				}
				f.cfg.Recover = false
				write("later")
				f.restart()
				if got := strings.TrimSpace(mustAsk(t, f.s, "neighbour", "COUNT TRUE")); got != "300" {
					t.Errorf("the neighbour has %s contacts; want 300", got)
				}
				f.answers("COUNT id LIKE 'later%'", "100")
				f.restore(node.OnlineRestore{Replace: true})
				f.answers("COUNT id LIKE 'imaged%'", "100")
			})
		}
	}
}
