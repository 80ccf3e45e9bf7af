package chaos

import (
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

var (
	full     = os.Getenv("MUSTER_CHAOS") != ""
	buildDir string
	building sync.Mutex
)

func TestMain(m *testing.M) {
	var err error
	if buildDir, err = os.MkdirTemp("", "muster-chaos"); err != nil {
		panic(err)
	}
	defer os.RemoveAll(buildDir)
	m.Run()
}

func long(t *testing.T) {
	if !full {
		t.Skip("make chaos runs it")
	}
}

// sideBySide is for a test that mostly waits and has no tight bound of time. Such tests run together, after the others.
func sideBySide(t *testing.T) {
	if full {
		t.Parallel()
	}
}

// setting returns a number of the environment, or its default for make chaos or for the gate.
func setting(name string, inFull, inGate float64) float64 {
	if v, err := strconv.ParseFloat(os.Getenv(name), 64); err == nil {
		return v
	}
	if full {
		return inFull
	}
	return inGate
}

// scaled returns the share of rounds or of a duration that this run takes.
func scaled[N int | time.Duration](n N) N {
	return N(math.Ceil(float64(n) * setting("MUSTER_CHAOS_SCALE", 1, 0.05)))
}

// slack widens a time bound. The gate runs other tests beside these, so it judges safety and hardly time.
func slack(bound time.Duration) time.Duration {
	return time.Duration(float64(bound) * setting("MUSTER_CHAOS_SLACK", 1, 10))
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// eventually waits until try succeeds.
func eventually(t *testing.T, what string, try func() error) {
	t.Helper()
	for start := time.Now(); ; time.Sleep(50 * time.Millisecond) {
		err := try()
		if err == nil {
			return
		}
		if time.Since(start) > time.Minute+slack(10*time.Second) {
			t.Fatalf("waiting for %s: %v", what, err)
		}
	}
}

// within fails the test if more than a bound has passed since start.
func within(t *testing.T, what string, start time.Time, bound time.Duration) {
	t.Helper()
	took := time.Since(start).Round(time.Millisecond)
	if t.Logf("%s after %v", what, took); took > slack(bound) {
		t.Errorf("that is more than %v", slack(bound))
	}
}

func thisTree() string { return filepath.Join("..", "..", "..") }

func currentBinary(t *testing.T) string { return build(t, "MUSTER_BINARY", "", thisTree) }

func nextBinary(t *testing.T) string { return build(t, "MUSTER_BINARY_NEXT", "nextrelease", thisTree) }

// newestRelease returns the commit that the Makefile names as RELEASED.
func newestRelease(t *testing.T) string {
	out, err := exec.Command("make", "--silent", "--no-print-directory", "-C", thisTree(), "newest-release").Output()
	must(t, err)
	return strings.TrimSpace(string(out))
}

func previousBinary(t *testing.T) string {
	return releasedBinary(t, "MUSTER_BINARY_PREVIOUS", newestRelease(t))
}

func releasedBinary(t *testing.T, variable, commit string) string {
	return build(t, variable, "", func() string {
		dir := t.TempDir()
		archive := filepath.Join(dir, "tree.tar")
		if out, err := exec.Command("git", "-C", thisTree(), "archive", "-o", archive, commit).CombinedOutput(); err != nil {
			t.Skipf("SKIPPED: this checkout lacks the release %s; set %s: %s", commit, variable, out)
		}
		must(t, exec.Command("tar", "-C", dir, "-xf", archive).Run())
		return dir
	})
}

// build returns the binary that a variable names, or builds it once.
func build(t *testing.T, variable, tags string, tree func() string) string {
	if given := os.Getenv(variable); given != "" {
		return given
	}
	building.Lock()
	defer building.Unlock()
	binary := filepath.Join(buildDir, variable, "muster")
	if _, err := os.Stat(binary); err != nil {
		if out, err := exec.Command("go", "build", "-C", tree(), "-tags", tags, "-ldflags", "-s -w", "-o", binary, "./cmd/muster").CombinedOutput(); err != nil {
			t.Fatalf("building Muster: %v\n%s", err, out)
		}
	}
	return binary
}
