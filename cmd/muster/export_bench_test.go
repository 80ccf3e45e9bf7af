package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow/go/v17/arrow/ipc"

	"github.com/musterdb/muster/bench"
	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/clustertest/served"
)

// BenchmarkExport has clients read all contacts from a server in a process of its own, which serves the base that
// muster bench has loaded: MUSTER_BENCH_DATA names its folder (make bench PART=export). Each run is a whole export; the figure
// is the median. The clients share the machine with the server: curl into /dev/null, one that reads the socket and
// looks at nothing, and the Arrow library's own reader.
func BenchmarkExport(b *testing.B) {
	data := os.Getenv("MUSTER_BENCH_DATA")
	if data == "" {
		b.Skip("run muster bench first, and say in MUSTER_BENCH_DATA where its data-* folder is")
	}
	server := startProcess(b, data)
	const mixed, fixed = "SELECT id, country, orders, ltv FROM contacts", "SELECT age, orders, signup_date, ltv FROM contacts"
	for _, c := range []struct {
		client, format, text string
		read                 func(ctx context.Context, url, text string) (time.Duration, error)
	}{
		{"curl", "csv", mixed, readByCurl},
		{"curl", "ndjson", mixed, readByCurl},
		{"curl", "arrow", mixed, readByCurl},
		{"discard", "csv", mixed, readSocket},
		{"discard", "arrow", fixed, readSocket},
		{"library", "arrow", fixed, readRecords},
	} {
		name := c.client + " " + c.format
		if c.text == fixed {
			name += " fixed"
		}
		b.Run(name, func(b *testing.B) {
			rows, err := countContacts(b, server.URL)
			if err != nil {
				b.Fatal(err)
			}
			var took []time.Duration
			cpu := cpuOf(server)
			for b.Loop() {
				t, err := c.read(b.Context(), server.URL+"/v1/query?base="+bench.Base+"&format="+c.format, c.text)
				if err != nil {
					b.Fatal(err)
				}
				took = append(took, t)
			}
			b.ReportMetric(float64(cpuOf(server)-cpu)/float64(rows)/float64(len(took)), "server-ns/row")
			slices.Sort(took)
			b.ReportMetric(float64(rows)/took[len(took)/2].Seconds()/1e6, "Mrows/s")
		})
	}
}

// BenchmarkExportOfNothing sends as many bytes as four columns of numbers have, always the same ones, to a client that
// reads them and looks at nothing: what the system allows a server and a client on its cores.
func BenchmarkExportOfNothing(b *testing.B) {
	const rows, width = 10_000_000, 3*8 + 16
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		b.Fatal(err)
	}
	defer l.Close()
	go func() {
		piece := make([]byte, 256<<10)
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			for left := rows * width; left > 0 && err == nil; left -= len(piece) {
				_, err = conn.Write(piece[:min(left, len(piece))])
			}
			conn.Close()
		}
	}()
	var took []time.Duration
	buf := make([]byte, 256<<10)
	for b.Loop() {
		begin := time.Now()
		conn, err := net.Dial("tcp", l.Addr().String())
		if err != nil {
			b.Fatal(err)
		}
		read := 0
		for err == nil {
			var n int
			n, err = conn.Read(buf)
			read += n
		}
		conn.Close()
		if read != rows*width {
			b.Fatalf("%d bytes arrived: %v", read, err)
		}
		took = append(took, time.Since(begin))
	}
	slices.Sort(took)
	b.ReportMetric(rows/took[len(took)/2].Seconds()/1e6, "Mrows/s")
}

// countContacts returns how many rows an export has.
func countContacts(b *testing.B, server string) (int64, error) {
	c, err := client.New(server)
	if err != nil {
		return 0, err
	}
	a, err := c.Query(b.Context(), bench.Base, "SELECT count(*) FROM contacts", "csv")
	if err != nil {
		return 0, err
	}
	defer a.Body.Close()
	text, err := io.ReadAll(a.Body)
	if err != nil {
		return 0, err
	}
	lines := strings.Fields(string(text))
	return strconv.ParseInt(lines[len(lines)-1], 10, 64)
}

// readByCurl returns how long curl says that it took.
func readByCurl(ctx context.Context, url, text string) (time.Duration, error) {
	out, err := exec.CommandContext(ctx, "curl", "-sS", "--fail", "-o", os.DevNull, "-w", "%{time_total}", "--data", text, url).Output()
	if err != nil {
		return 0, err
	}
	seconds, err := strconv.ParseFloat(string(out), 64)
	return time.Duration(seconds * float64(time.Second)), err
}

// readSocket reads an answer as fast as the system hands it out, and looks only at how it begins and ends.
func readSocket(ctx context.Context, address, text string) (time.Duration, error) {
	u, err := url.Parse(address)
	if err != nil {
		return 0, err
	}
	begin := time.Now()
	conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", u.Host)
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	fmt.Fprintf(conn, "POST %s HTTP/1.1\r\nHost: %s\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s", u.RequestURI(), u.Host, len(text), text)
	buf := make([]byte, 256<<10)
	var head, tail []byte
	for {
		n, err := conn.Read(buf)
		if head == nil {
			head = bytes.Clone(buf[:n])
		}
		if n > 0 {
			tail = append(tail[:0], buf[max(0, n-4):n]...)
		}
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return 0, err
		}
	}
	if !bytes.HasPrefix(head, []byte("HTTP/1.1 200 OK\r\n")) || !bytes.HasSuffix(tail, []byte("\r\n\r\n")) {
		return 0, fmt.Errorf("the answer is not whole: %q … %q", head[:min(len(head), 100)], tail)
	}
	return time.Since(begin), nil
}

// readRecords has the Arrow library make records of an answer.
func readRecords(ctx context.Context, address, text string) (time.Duration, error) {
	u, err := url.Parse(address)
	if err != nil {
		return 0, err
	}
	c, err := client.New("http://" + u.Host)
	if err != nil {
		return 0, err
	}
	begin := time.Now()
	a, err := c.Query(ctx, bench.Base, text, "arrow")
	if err != nil {
		return 0, err
	}
	defer a.Body.Close()
	r, err := ipc.NewReader(a.Body)
	if err != nil {
		return 0, err
	}
	defer r.Release()
	for r.Next() {
	}
	return time.Since(begin), r.Err()
}

// cpuOf returns what the process has used so far, where the system says it in /proc; else 0.
func cpuOf(p *served.Process) time.Duration {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", p.PID()))
	fields := strings.Fields(string(text))
	if len(fields) < 15 {
		return 0
	}
	user, _ := strconv.Atoi(fields[13])
	system, _ := strconv.Atoi(fields[14])
	return time.Duration(user+system) * 10 * time.Millisecond // USER_HZ is 100 everywhere
}
