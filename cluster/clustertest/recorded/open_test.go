package recorded

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/server"
	"github.com/musterdb/muster/cluster/transport/certs"
	"github.com/musterdb/muster/storage/testseed"
)

// newestFormat returns the format of a folder that this tree makes.
func newestFormat(t *testing.T) int {
	dir := t.TempDir()
	n, err := node.Open(node.Config{Dir: dir})
	must(t, err)
	must(t, n.Close(t.Context()))
	return formatOf(t, dir)
}

func TestEveryEarlierFormatIsRecorded(t *testing.T) {
	newest := newestFormat(t)
	for format := firstFormat; format < newest; format++ {
		if _, err := os.Stat(fmt.Sprintf("testdata/format-%02d.tar.zst", format)); err != nil {
			t.Errorf("data format %d has no recording; see docs/contributing/recorded-data.md: %v", format, err)
		}
	}
}

func TestRecordedDataOpens(t *testing.T) {
	newest := newestFormat(t)
	eachRecording(t, "format", newest, func(t *testing.T, o *opened) {
		t.Run("folder", func(t *testing.T) { o.check(t, o.Data, filepath.Join(o.dir, dataFolder)) })
		if o.Format >= firstBackupFormat {
			t.Run("backup", func(t *testing.T) { o.check(t, o.Backup, o.restore(t)) })
		}
	})
}

func TestRecordedClusterOpens(t *testing.T) {
	testseed.SkipIfQuick(t)
	eachRecording(t, "cluster", newestFormat(t), func(t *testing.T, o *opened) {
		var folders []string
		for _, m := range o.Members {
			folders = append(folders, filepath.Join(o.dir, m.Name))
		}
		o.check(t, o.Data, folders...)
	})
}

// opened is a recording that has been unpacked.
type opened struct {
	recording
	dir          string
	unpacked     time.Time
	newestFormat int
}

func eachRecording(t *testing.T, kind string, newestFormat int, test func(*testing.T, *opened)) {
	archives, err := filepath.Glob("testdata/" + kind + "-*.tar.zst")
	if len(archives) == 0 {
		t.Fatal("there is no recording: ", err)
	}
	for _, archive := range testseed.Sample(t, archives) {
		t.Run(strings.TrimSuffix(filepath.Base(archive), ".tar.zst"), func(t *testing.T) {
			t.Parallel()
			o := &opened{dir: unpack(t, archive), unpacked: time.Now(), newestFormat: newestFormat}
			readJSON(t, filepath.Join(o.dir, answersFile), &o.recording)
			test(t, o)
		})
	}
}

// clock runs from the time of the recording, whatever today's date is.
func (o *opened) clock() int64 { return o.Written.Add(time.Since(o.unpacked)).UnixMilli() }

// restore returns a data folder with the backup.
func (o *opened) restore(t *testing.T) string {
	location := filepath.Join(o.dir, backupFolder)
	if o.Format < firstStoreFormat {
		return location
	}
	store, err := backup.Open(t.Context(), location)
	must(t, err)
	manifest, err := store.Manifest(t.Context(), "")
	must(t, err)
	must(t, store.Verify(t.Context(), manifest))
	dir := t.TempDir()
	must(t, node.Restore(t.Context(), store, manifest, dir))
	return dir
}

// check serves folders twice, and compares the answers with those of the release. The first start upgrades the folders, and the
// second reads what this tree has written.
func (o *opened) check(t *testing.T, said transcript, folders ...string) {
	if len(said.Reads) == 0 || len(said.Changes) == 0 {
		t.Fatal("the recording has no answers")
	}
	urls, stop := o.serve(t, folders)
	for _, url := range urls {
		o.compare(t, "at the first start", url, said.Reads, request.read)
	}
	o.compare(t, "as a change", urls[0], said.Changes, request.write)
	o.compare(t, "after the changes", urls[0], said.ReadsChanged, request.read)
	stop()
	for _, folder := range folders {
		if format := formatOf(t, folder); format != o.newestFormat {
			t.Errorf("%s is left in format %d", filepath.Base(folder), format)
		}
	}
	urls, _ = o.serve(t, folders)
	o.compare(t, "at the second start", urls[len(urls)-1], said.ReadsChanged, request.read)
}

func (o *opened) compare(t *testing.T, when, url string, recorded []exchange, send func(request, *testing.T, string) answer) {
	t.Helper()
	for _, e := range recorded {
		got, want := send(e.Request, t, url), e.Answer
		// Format 18 stored a decline beside a withdrawal that says the same. It is computed now, and only where it tells more.
		want.Rows = slices.DeleteFunc(slices.Clone(want.Rows), func(row string) bool {
			return strings.Contains(row, ",withdrawal,declined,") && slices.Contains(want.Rows, strings.Replace(row, "declined", "withdrawn", 1))
		})
		if got.Status != want.Status {
			t.Errorf("%s, %s\nhas the status %d, and had %d: %.400s", when, e.Request, got.Status, want.Status, got.body)
		} else if !slices.Equal(got.Rows, want.Rows) {
			t.Errorf("%s, %s\n%s", when, e.Request, firstDifference(got.Rows, want.Rows))
		}
	}
}

func firstDifference(got, want []string) string {
	i := 0
	for i < min(len(got), len(want)) && got[i] == want[i] {
		i++
	}
	return fmt.Sprintf("has %d lines, and had %d; from line %d on\nit has %.200q\nit had %.200q",
		len(got), len(want), i+1, got[i:min(i+3, len(got))], want[i:min(i+3, len(want))])
}

// serve starts a server of this tree on each folder, and returns when all serve.
func (o *opened) serve(t *testing.T, folders []string) (urls []string, stop func()) {
	clusters := o.clusterConfigs(t)
	servers, errs := make([]*server.Server, len(folders)), make([]error, len(folders))
	var starting sync.WaitGroup
	for i, folder := range folders {
		logger := slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelWarn}))
		cfg := server.Config{
			HTTP:    listen(t),
			Node:    node.Config{Dir: folder, Clock: o.clock, Logger: logger},
			Service: api.Config{Logger: logger, AuditDir: filepath.Join(folder, "audit"), ProgressEvery: 100 * time.Millisecond},
		}
		if clusters != nil {
			cfg.Node.Cluster = clusters[i]
		}
		starting.Go(func() { servers[i], errs[i] = server.Start(cfg) })
	}
	starting.Wait()
	stop = sync.OnceFunc(func() { stopAll(t, servers) })
	t.Cleanup(stop)
	must(t, errors.Join(errs...))
	for _, s := range servers {
		s.Open()
		urls = append(urls, s.URL())
	}
	for _, url := range urls {
		eventually(t, "the server to be ready", func() error { return readiness(t, url) })
	}
	return urls, stop
}

func stopAll(t *testing.T, servers []*server.Server) {
	var stopping sync.WaitGroup
	for _, s := range servers {
		if s == nil { // it has failed to start
			continue
		}
		stopping.Go(func() {
			if err := s.Stop(time.Minute, server.Unlimited); err != nil {
				t.Error(err)
			}
		})
	}
	stopping.Wait()
}

func listen(t *testing.T) net.Listener {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	return l
}

// clusterConfigs returns one for each member. They keep their recorded addresses, but are reached at ports that are free now.
func (o *opened) clusterConfigs(t *testing.T) (configs []*node.ClusterConfig) {
	if o.Members == nil {
		return nil
	}
	dir := t.TempDir()
	_, err := certs.Make(dir, certs.Options{})
	must(t, err)
	set, err := certs.Open(dir)
	must(t, err)
	actual := map[string]string{}
	dial := func(ctx context.Context, address string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", actual[address])
	}
	for _, m := range o.Members {
		l := listen(t)
		actual[m.Address] = l.Addr().String()
		configs = append(configs, &node.ClusterConfig{
			Name: m.Name, Address: m.Address, Listener: l, Dial: dial, ServerTLS: set.PeerServerConfig(), ClientTLS: set.PeerClientConfig(),
		})
	}
	return configs
}
