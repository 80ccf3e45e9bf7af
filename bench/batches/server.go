package main

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"time"
)

const ndjson = "application/x-ndjson"

// server is a process of muster serve, with a data folder of its own.
type server struct {
	process  *exec.Cmd
	dir, url string
	client   *http.Client
}

var announcement = regexp.MustCompile(`serves (http://[0-9.:]+)`)

func start(program string) (*server, error) {
	dir, err := os.MkdirTemp("", "muster-batches-")
	if err != nil {
		return nil, err
	}
	s := &server{dir: dir, client: &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 1024}}}
	s.process = exec.Command(program, "serve", "--data", dir, "--http", "127.0.0.1:0", "--log", "error")
	log, err := s.process.StderrPipe()
	if err == nil {
		err = s.process.Start()
	}
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir))
	}
	last := ""
	for lines := bufio.NewScanner(log); lines.Scan(); {
		last = lines.Text()
		if m := announcement.FindStringSubmatch(last); m != nil {
			s.url = m[1]
			go io.Copy(os.Stderr, log) //nolint:errcheck // ends with the process
			return s, nil
		}
	}
	return nil, errors.Join(fmt.Errorf("%s ended: %s", program, last), s.stop())
}

func (s *server) stop() error {
	_ = s.process.Process.Kill() // it may have ended
	_ = s.process.Wait()
	return os.RemoveAll(s.dir)
}

func (s *server) post(path, contentType string, body []byte) (string, error) {
	res, err := s.client.Post(s.url+path, contentType, bytes.NewReader(body))
	if err != nil {
		return "", err
	}
	defer res.Body.Close()
	answer, err := io.ReadAll(res.Body)
	if res.StatusCode != http.StatusOK {
		return "", fmt.Errorf("%s: %s: %s", path, res.Status, answer)
	}
	return string(answer), err
}

func (s *server) query(base, statement string) (string, error) {
	return s.post("/v1/query?format=csv&base="+base, "text/plain", []byte(statement))
}

func (s *server) createBase(contacts int) error {
	if _, err := s.query("", "CREATE BASE bench"); err != nil {
		return err
	}
	if _, err := s.query("bench", "CREATE EVENT open (campaign TEXT)"); err != nil {
		return err
	}
	var rows bytes.Buffer
	for i := range contacts {
		fmt.Fprintf(&rows, `{"id":"c%d"}`+"\n", i)
	}
	_, err := s.post("/v1/bases/bench/contacts", ndjson, rows.Bytes())
	return err
}

// checkCount makes sure that the server has the events of all turns, and no others.
func (s *server) checkCount(turns []turn) error {
	sent := 0
	for _, t := range turns {
		sent += t.events
	}
	answer, err := s.query("bench", "SELECT count(*) FROM open")
	if err == nil && !strings.HasSuffix(answer, fmt.Sprintf("\n%d\n", sent)) {
		err = fmt.Errorf("%d events were sent, and the server counts %q", sent, answer)
	}
	return err
}

// processorTime returns what the server has computed so far, in the kernel and outside of it.
func (s *server) processorTime() (time.Duration, error) {
	const tick = 10 * time.Millisecond
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", s.process.Process.Pid))
	if err != nil {
		return 0, err
	}
	afterName := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	user, badUser := strconv.Atoi(afterName[11])
	system, badSystem := strconv.Atoi(afterName[12])
	return time.Duration(user+system) * tick, errors.Join(badUser, badSystem)
}
