package screens

import (
	"bufio"
	"context"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/webhook"
)

const cartPage = "how-to/act-on-an-abandoned-cart.md"

var positionTail = regexp.MustCompile(`(FROM '.{4})[^']*'`)

// pageReceiver is the program of the page, running on a free port.
type pageReceiver struct {
	host, secret string
	lines        *bufio.Reader
	printed      string
}

func startPageReceiver(t *testing.T) *pageReceiver {
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("SKIPPED: there is no python3 to run the page's receiver")
	}
	page, err := os.ReadFile(pagePath(cartPage))
	if err != nil {
		t.Fatal(err)
	}
	found := regexp.MustCompile("(?s)```python\n(.*?)```.*?SECRET=(\\S+)").FindStringSubmatch(string(page))
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	cmd := exec.CommandContext(ctx, "python3", "-c", found[1], "0")
	t.Cleanup(func() { cancel(); cmd.Wait() })
	cmd.Env, cmd.Stderr = append(os.Environ(), "SECRET="+found[2]), t.Output()
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	r := &pageReceiver{secret: found[2], lines: bufio.NewReader(out)}
	r.host = r.prints(t, "listening on ")
	return r
}

// prints waits for the next line and returns what follows its expected beginning.
func (r *pageReceiver) prints(t *testing.T, beginning string) string {
	t.Helper()
	line, err := r.lines.ReadString('\n')
	rest, ok := strings.CutPrefix(line, beginning)
	if !ok {
		t.Fatalf("the receiver prints %q, not %q: %v", line, beginning, err)
	}
	r.printed += line
	return strings.TrimSpace(rest)
}

// TestAbandonedCart follows a cart from the shell to the webhook; the how-to shows these screens.
func TestAbandonedCart(t *testing.T) {
	r := startPageReceiver(t)
	if res, err := http.Post("http://"+r.host, "application/json", strings.NewReader("{}")); err != nil || res.StatusCode != http.StatusUnauthorized {
		t.Fatalf("a request without a signature gets %v, %v", res, err)
	}
	guard, err := webhook.NewGuard([]string{r.host})
	if err != nil {
		t.Fatal(err)
	}
	var passed atomic.Int64
	w := open(t, serveNode(t, node.Config{TriggerGuard: guard, Clock: func() int64 { return clock.UnixMilli() + passed.Load() }}), 130, 40)
	w.start()
	w.clear()
	shown, asOnPage := map[string]string{}, strings.NewReplacer(":7070", ":8080", r.host, "127.0.0.1:8080")
	note := func(name string) {
		shown[name] = positionTail.ReplaceAllString(asOnPage.Replace(w.screen()), "$1…'")
		w.clear()
	}
	begin := func(line string) {
		w.enter(line)
		w.waitFor("the next line", func(s string) bool { return strings.HasSuffix(s, "->\n") })
	}
	begin("CREATE LIVE SEGMENT left_cart AS email_opt_in AND")
	w.ask("DID SEQUENCE (add_to_cart THEN NOT purchase) BETWEEN 1d AND 2h AGO;", "created")
	begin("CREATE TRIGGER remind ON SEGMENT left_cart POST 'http://" + r.host + "/cart'")
	w.ask("WITH (fields = (email), secret = '"+r.secret+"');", "trigger remind created")
	note("define")

	w.ask("UPSERT CONTACT 'anna' SET email = 'anna@example.com', email_opt_in = TRUE;", "created")
	w.ask("TRACK add_to_cart FOR 'anna' AT now() - 2h + 30s (product = 'Boots', price = 89.90);", "stored")
	w.enter("WATCH SEGMENT left_cart WITH (fields = (email));")
	w.wait("Ctrl-C")
	passed.Store(30_000)
	r.prints(t, "remind anna@example.com")
	w.waitFor("Anna's transition", func(s string) bool { return strings.Count(s, "anna@example.com") == 2 })
	w.keys("C-c")
	w.prompt()
	note("cart")

	passed.Store(60_000)
	w.ask("TRACK purchase FOR 'anna' (order_id = 'o1', product = 'Boots', amount = 89.90);", "stored")
	r.prints(t, "stop reminding anna@example.com")
	note("purchase")
	shown["receiver"] = asOnPage.Replace(r.printed)
	showsScreens(t, cartPage, shown, len(shown))
}
