package flightd

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"os"
	"regexp"
	"runtime"
	"runtime/pprof"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/flight"
	"github.com/apache/arrow/go/v17/arrow/ipc"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/listener"
	"github.com/musterdb/muster/engine/tabular/rowtext"
	"github.com/musterdb/muster/storage/testseed"
)

// longContacts is a batch of 12 MB, three times what a gRPC client takes at once.
func (d *frontend) longContacts() arrow.Record {
	var ids, notes []string
	for i := range 400 {
		ids, notes = append(ids, fmt.Sprintf(`"c%03d"`, i)), append(notes, `"`+strings.Repeat(fmt.Sprintf("x%03d", i), 7500)+`"`)
	}
	return d.record("id", textType, "["+strings.Join(ids, ",")+"]", "note", textType, "["+strings.Join(notes, ",")+"]")
}

// waitsForReader says whether some call is blocked until gRPC has sent its last piece.
func waitsForReader() bool {
	var stacks strings.Builder
	pprof.Lookup("goroutine").WriteTo(&stacks, 2)
	return regexp.MustCompile(`\[select.*\n.*\(\*call\)\.sendEncoded`).MatchString(stacks.String())
}

func TestLongAnswers(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	d := newFrontend(t, false, Config{})
	rows := d.longContacts()
	d.want("400", d.ingest("contacts", appendMode, rows))
	for _, compression := range []string{"", "lz4", "zstd"} {
		got := strings.Fields(d.with("muster-compression", compression).ask("SELECT id, note FROM contacts WHERE note IS NOT NULL"))
		if slices.Sort(got); !slices.Equal(got, rowTexts(rows)) {
			t.Errorf("%q: %d rows, %.100s", compression, len(got), got[0])
		}
	}
	// A WATCH gives its sink batches of any size.
	begun := &sink{zoning: rowtext.NewZoning(rows.Schema(), nil), options: []ipc.Option{ipc.WithSchema(rows.Schema())}}
	piece, err := begun.Encode(nil, rows)
	d.want("true <nil>", binary.LittleEndian.Uint32(piece) <= maxAnswerMessage && len(piece) > 12e6, err)

	var cancel context.CancelFunc
	leaving := d.with()
	leaving.ctx, cancel = context.WithCancel(d.ctx)
	leaving.open("SELECT note FROM contacts")
	cancel()
	fixture.Await(t, "a cancelled call ends", d.idle)

	d.open("SELECT note FROM contacts")
	fixture.Await(t, "the server waits for the reader", waitsForReader)
	d.local("KILL " + d.local("SHOW QUERIES"))
	fixture.Await(t, "a killed statement ends though nobody reads", d.idle)

	impatient := frontendTo(t, d.svc, Config{Stall: time.Second})
	_, r := impatient.open("SELECT note FROM contacts")
	fixture.Await(t, "a reader that stalls is given up", impatient.idle)
	d.ask("SELECT upper(note) FROM contacts") // not into the piece that gRPC has yet to send
	for r.Next() {
		if strings.Contains(strings.Join(rowTexts(r.Record()), ""), "X") {
			t.Error("an answer has rows of another")
		}
	}
	d.want("…the call stalled…", r.Err())
}

func TestStalledUpload(t *testing.T) {
	d := newFrontend(t, false, Config{Stall: time.Second})
	ctx, cancel := context.WithTimeout(d.ctx, 20*time.Second)
	defer cancel()
	stream, err := d.Client.Client.DoPut(ctx)
	d.must(err)
	_, err = stream.Recv()
	d.want("…the call stalled…", err)
}

func TestOneTokenLeavesCallsToOthers(t *testing.T) {
	d := newFrontend(t, true, Config{})
	greedy, other := d.token("CREATE TOKEN greedy ROLES count ON shop"), d.token("CREATE TOKEN other ROLES count ON shop")
	ctx, cancel := context.WithCancel(greedy.ctx)
	defer cancel()
	for range maxCalls / maxConnectionCalls {
		client, err := flight.NewClientWithMiddleware(d.addr, nil, nil, grpc.WithTransportCredentials(insecure.NewCredentials()))
		d.must(err)
		defer client.Close()
		for range maxConnectionCalls {
			_, err := client.DoPut(ctx)
			d.must(err)
		}
	}
	fixture.Await(t, "the token has all its calls", func() bool {
		d.server.callers.mu.Lock()
		defer d.server.callers.mu.Unlock()
		return slices.Contains(slices.Collect(maps.Values(d.server.callers.calls)), maxCallerCalls)
	})
	d.want("…too many calls…", greedy.ask("COUNT"))
	fixture.Await(t, "another is served", func() bool { return other.ask("COUNT") == "2" })
	cancel()
	fixture.Await(t, "the token is served again", func() bool { return greedy.ask("COUNT") == "2" })
}

func TestUploadBudget(t *testing.T) {
	d := newFrontend(t, false, Config{UploadBytes: 1 << 20})
	d.want("…too many uploads…", d.ingest("contacts", appendMode, d.record("id", textType, `["c"]`)))
	// The connection is closed before the message is whole, so there is no sentence.
	if got := d.ask("COUNT" + strings.Repeat(" ", 3<<20)); !strings.Contains(got, "Unavailable") || strings.Contains(got, "too many") {
		t.Errorf("a long message: %s", got)
	}
	fixture.Await(t, "the server answers again", func() bool { return d.ask("COUNT") == "2" })
}

func TestLongRequests(t *testing.T) {
	d := newFrontend(t, false, Config{})
	long := strings.Repeat(" ", maxRequest+1)
	_, err := d.ExecuteUpdate(d.ctx, long)
	d.want("…beside its rows …beside its rows", d.ask(long), err)
	_, err = d.CancelFlightInfo(d.ctx, &flight.CancelFlightInfoRequest{Info: &flight.FlightInfo{Schema: make([]byte, maxActionBytes)}})
	d.want("…this action has at most…", err)
	p := d.prepared("UPSERT CONTACT ?")
	p.SetParameters(array.NewRecord(arrow.NewSchema([]arrow.Field{{Type: arrow.Null}}, nil), []arrow.Array{array.NewNull(maxParamRows + 1)}, -1))
	_, err = p.ExecuteUpdate(d.ctx)
	d.want("…a batch of parameters has at most…", err)
	repeated := `[["a"` + strings.Repeat(`,"`+strings.Repeat("x", 4000)+`"`, 1000) + "]]"
	p = d.prepared("COUNT id IN ?", "", arrow.ListOf(&arrow.DictionaryType{IndexType: intType, ValueType: textType}), repeated)
	d.want("…take at most 3 MiB…", d.fetch(p.Execute(d.ctx)))
}

func TestPanicEndsOneCall(t *testing.T) {
	d := frontendTo(t, &api.Service{}, Config{}) // has no node
	d.want("…INTERNAL: the call failed…", d.ask("COUNT"))
}

// By default gRPC hangs up at the fourth ping of an idle client.
func TestKeepalivePings(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for 16 seconds")
	}
	t.Parallel()
	d := frontendTo(t, nil, Config{})
	c, err := net.Dial("tcp", d.addr)
	d.must(err)
	defer c.Close()
	io.WriteString(c, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\x00\x00\x00\x04\x00\x00\x00\x00\x00")
	for _, pause := range []time.Duration{5200, 5200, 5200, 500} {
		io.WriteString(c, "\x00\x00\x08\x06\x00\x00\x00\x00\x00pingping")
		c.SetReadDeadline(time.Now().Add(pause * time.Millisecond))
		if got, err := io.ReadAll(c); !errors.Is(err, os.ErrDeadlineExceeded) || bytes.Contains(got, []byte("too_many_pings")) {
			t.Fatalf("%q, %v", got, err)
		}
	}
}

func TestBatchesGrow(t *testing.T) {
	testseed.SkipIfQuick(t)
	const contacts = 400_000
	d := newFrontend(t, false, Config{})
	b := array.NewRecordBuilder(memory.DefaultAllocator, arrow.NewSchema([]arrow.Field{{Name: "id", Type: textType}}, nil))
	for i := range contacts {
		b.Field(0).(*array.StringBuilder).Append(fmt.Sprint("c", i))
	}
	d.want(fmt.Sprint(contacts), d.ingest("contacts", appendMode, b.NewRecord()))
	_, r := d.open("SELECT id FROM contacts")
	ids, rows, longest := map[string]bool{}, 0, 0
	for r.Next() {
		batch := rowTexts(r.Record())
		rows, longest = rows+len(batch), max(longest, len(batch))
		for _, id := range batch {
			ids[id] = true
		}
	}
	// With many workers all pieces are under way before the first is known.
	if rows != contacts+2 || len(ids) != rows || longest < 20_000 && runtime.GOMAXPROCS(0) <= 16 {
		t.Errorf("%d rows with %d ids, at most %d in a batch: %v", rows, len(ids), longest, r.Err())
	}
}

func TestStrangersArePaced(t *testing.T) {
	d, begin := newFrontend(t, true, Config{Exposed: true}), time.Now()
	for range listener.StrangerBurst + 20 {
		d.want("…Unauthenticated…", d.ask("COUNT"))
	}
	if took := time.Since(begin); took < 19*listener.StrangerInterval {
		t.Errorf("all were answered in %v", took)
	}
}
