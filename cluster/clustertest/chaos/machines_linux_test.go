package chaos

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// operator is the machine from which the others are administered.
const operator = "operator"

// machines are namespaces of network, mounts and processes, joined by a bridge in the operator's. They have no route to anywhere
// else, and what they write to the system's folders stays in the test's. The scripts of testdata/machine stand in for ssh and systemd.
type machines struct {
	t         *testing.T
	dir       string
	addresses map[string]string // by name
}

// startMachines starts the operator's machine, which has a binary, and some others, which have nothing of Muster.
func startMachines(t *testing.T, binary string, names ...string) *machines {
	for _, tool := range []string{"ip", "unshare", "nsenter", "setpriv", "dpkg-deb", "bash", "curl", "openssl"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Fatalf("the machines need %s: %v", tool, err)
		}
	}
	m := &machines{t: t, dir: t.TempDir(), addresses: map[string]string{}}
	names = append([]string{operator}, names...)
	hosts := "127.0.0.1 localhost\n"
	for i, name := range names {
		m.addresses[name] = fmt.Sprint("192.0.2.", 10+i)
		hosts += m.addresses[name] + " " + name + "\n"
	}
	must(t, os.WriteFile(filepath.Join(m.dir, "hosts"), []byte(hosts), 0o600))
	for _, name := range names {
		m.connect(name)
		m.boot(name)
	}
	m.must("install", binary, m.path(operator, "bin/muster"))
	return m
}

func (m *machines) path(machine, file string) string { return filepath.Join(m.dir, machine, file) }

func (m *machines) namespace(machine string) string {
	return fmt.Sprintf("muster-%d-%s", os.Getpid(), machine)
}

// must runs a program outside the machines.
func (m *machines) must(program string, args ...string) {
	m.t.Helper()
	if out, err := exec.Command(program, args...).CombinedOutput(); err != nil {
		m.t.Fatalf("%s %q: %v\n%s", program, args, err, out)
	}
}

// connect makes a machine's network. The operator's comes first.
func (m *machines) connect(name string) {
	own, hub := m.namespace(name), m.namespace(operator)
	m.must("ip", "netns", "add", own)
	m.t.Cleanup(func() { m.must("ip", "netns", "delete", own) })
	if name == operator {
		m.must("ip", "-n", own, "link", "add", "eth0", "type", "bridge")
	} else {
		m.must("ip", "-n", hub, "link", "add", "to-"+name, "type", "veth", "peer", "name", "eth0", "netns", own)
		m.must("ip", "-n", hub, "link", "set", "to-"+name, "master", "eth0", "up")
	}
	m.must("ip", "-n", own, "address", "add", m.addresses[name]+"/24", "dev", "eth0")
	m.must("ip", "-n", own, "link", "set", "eth0", "up")
	m.must("ip", "-n", own, "link", "set", "lo", "up")
}

// boot starts the first process of a machine. All others end with it.
func (m *machines) boot(name string) {
	scripts, err := filepath.Abs(filepath.Join("testdata", "machine"))
	must(m.t, err)
	cmd := exec.Command("ip", "netns", "exec", m.namespace(name), "unshare", "--mount", "--pid", "--fork", "--kill-child",
		"sh", filepath.Join(scripts, "boot"), m.dir, name, scripts)
	cmd.Stderr, cmd.SysProcAttr = m.t.Output(), &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	out, err := cmd.StdoutPipe()
	must(m.t, err)
	must(m.t, cmd.Start())
	m.t.Cleanup(func() {
		cmd.Process.Kill()
		cmd.Wait()
		log, _ := os.ReadFile(m.path(name, "muster.log"))
		if strings.Contains(string(log), "panic") {
			m.t.Errorf("%s has logged a panic", name)
		}
		if unknown, err := os.ReadFile(m.path(name, "unknown")); err == nil { // the scripts of the package pass over failures
			m.t.Errorf("the systemctl of %s does not know: %s", name, unknown)
		}
		if m.t.Failed() {
			lines := slices.DeleteFunc(strings.Split(string(log), "\n"), func(line string) bool { return strings.Contains(line, `"level":"INFO"`) })
			m.t.Logf("the last warnings of %s:\n%s", name, strings.Join(lines[max(0, len(lines)-20):], "\n"))
		}
	})
	if line, _ := bufio.NewReader(out).ReadString('\n'); line != "up\n" {
		m.t.Fatalf("%s does not start", name)
	}
	must(m.t, os.WriteFile(m.path(name, "pid"), fmt.Append(nil, cmd.Process.Pid), 0o600))
}

// shell runs commands on the operator's machine and returns what they print. Exported variables last until the next call.
func (m *machines) shell(commands string) string {
	m.t.Helper()
	script := "set -e; touch ../variables; . ../variables\n" + commands + "\nexport -p > ../variables"
	cmd := exec.CommandContext(m.t.Context(), m.path(operator, "bin/ssh"), operator, script)
	cmd.Env = []string{"MACHINES=" + m.dir, "PATH=/usr/sbin:/usr/bin:/sbin:/bin"}
	out, err := cmd.CombinedOutput()
	if err != nil {
		m.t.Fatalf("%s\n%s%v", commands, out, err)
	}
	return string(out)
}

// pack puts a package with a binary into the operator's folder, as muster.deb. Its other files and its scripts are the real ones.
func (m *machines) pack(binary, version string) {
	root, from := m.t.TempDir(), filepath.Join(thisTree(), "cmd", "muster", "packaging")
	for to, file := range map[string]string{
		"usr/bin/muster": binary, "etc/muster/muster.conf": from + "/muster.conf", "usr/lib/systemd/system/muster.service": from + "/muster.service",
		"DEBIAN/postinst": from + "/debian/postinst", "DEBIAN/prerm": from + "/debian/prerm", "DEBIAN/postrm": from + "/debian/postrm",
	} {
		m.must("install", "-D", file, filepath.Join(root, to))
	}
	control := "Package: muster\nVersion: " + version + "\nArchitecture: all\nMaintainer: test\nDescription: test\n"
	must(m.t, os.WriteFile(filepath.Join(root, "DEBIAN", "control"), []byte(control), 0o600))
	must(m.t, os.WriteFile(filepath.Join(root, "DEBIAN", "conffiles"), []byte("/etc/muster/muster.conf\n"), 0o600))
	must(m.t, os.Chmod(root, 0o755))
	m.must("dpkg-deb", "-Znone", "--build", root, m.path(operator, "home/muster.deb"))
}

// dial connects from the operator's machine to another, by its name.
func (m *machines) dial(ctx context.Context, network, address string) (net.Conn, error) {
	name, port, _ := net.SplitHostPort(address)
	runtime.LockOSThread()
	defer runtime.UnlockOSThread() // the thread must go on: the machines that it has started would end with it
	own, err := os.Open("/proc/thread-self/ns/net")
	if err != nil {
		return nil, err
	}
	defer own.Close()
	operators, err := os.Open(filepath.Join("/run/netns", m.namespace(operator)))
	if err != nil {
		return nil, err
	}
	defer operators.Close()
	if err := unix.Setns(int(operators.Fd()), unix.CLONE_NEWNET); err != nil {
		return nil, err
	}
	defer func() {
		if err := unix.Setns(int(own.Fd()), unix.CLONE_NEWNET); err != nil {
			panic(err)
		}
	}()
	return new(net.Dialer).DialContext(ctx, network, net.JoinHostPort(m.addresses[name], port))
}
