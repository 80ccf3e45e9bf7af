// Package served runs muster serve as a process on loopback, for benchmarks that read its processor time from /proc.
package served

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

// Server is a process of muster serve, with a data folder of its own.
type Server struct {
	process *exec.Cmd
	Dir     string
	URL     string
	client  *http.Client
}

var announcement = regexp.MustCompile(`serves (http://[0-9.:]+)`)

// Start starts a server, and returns when it serves.
func Start(program string, options ...string) (*Server, error) {
	dir, err := os.MkdirTemp("", "muster-bench-")
	if err != nil {
		return nil, err
	}
	s := &Server{Dir: dir, client: &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 1024}}}
	s.process = exec.Command(program, append([]string{"serve", "--data", dir, "--http", "127.0.0.1:0", "--log", "error"}, options...)...)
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
			s.URL = m[1]
			go io.Copy(os.Stderr, log) //nolint:errcheck // ends with the process
			return s, nil
		}
	}
	return nil, errors.Join(fmt.Errorf("%s ended: %s", program, last), s.Stop())
}

// Stop kills the server and removes its folder.
func (s *Server) Stop() error {
	_ = s.process.Process.Kill() // it may have ended
	_ = s.process.Wait()
	return os.RemoveAll(s.Dir)
}

// Post returns the answer to a request, or an error unless its status is 200.
func (s *Server) Post(path, contentType string, body []byte) (string, error) {
	res, err := s.client.Post(s.URL+path, contentType, bytes.NewReader(body))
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

// Query returns the answer to a statement as CSV.
func (s *Server) Query(base, statement string) (string, error) {
	return s.Post("/v1/query?format=csv&base="+base, "text/plain", []byte(statement))
}

// ProcessorTime returns what the server has computed so far, in the kernel and outside of it.
func (s *Server) ProcessorTime() (time.Duration, error) {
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
