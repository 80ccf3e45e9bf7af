package screens

import (
	"bufio"
	"context"
	"io"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/webhook"
)

const cartPage = "how-to/abandoned-carts.md"

// transitionKey matches a random key, which the table cuts to fit the screen.
var transitionKey = regexp.MustCompile(`[0-9a-f]{24}…`)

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

// answer asks the shop past the shell, and returns CSV.
func (s *server) answer(t *testing.T, statement string) string {
	t.Helper()
	res, err := http.Post(s.url+"/v1/query?base=shop&format=csv", "text/plain", strings.NewReader(statement))
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	text, _ := io.ReadAll(res.Body)
	return string(text)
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
	s := serveNode(t, node.Config{TriggerGuard: guard, Clock: func() int64 { return clock.UnixMilli() + passed.Load() }})
	w := open(t, s, 170, 40)
	w.start()
	w.clear()
	shown, asOnPage := map[string]string{}, strings.NewReplacer(":7070", ":8080", r.host, "127.0.0.1:8080")
	note := func(name string) {
		shown[name] = transitionKey.ReplaceAllString(asOnPage.Replace(w.screen()), "…"+strings.Repeat(" ", 24))
		w.clear()
	}
	begin := func(line string) {
		w.enter(line)
		w.waitFor("the next line", func(s string) bool { return strings.HasSuffix(s, "->\n") && strings.Contains(s, line[:20]) })
	}
	// The trigger works beside the shell, and the clock must not move before it has seen what the page says.
	awaits := func(reasons string) {
		if !fixture.Eventually(func() bool { return strings.Contains(s.answer(t, "SHOW TRIGGERS"), reasons) }) {
			t.Fatalf("the trigger never comes to %s:\n%s", reasons, s.answer(t, "SHOW TRIGGERS"))
		}
	}
	w.ask("CREATE ATTRIBUTE tz TEXT;", "created")
	w.ask("CREATE LIVE SEGMENT left_cart AS email_opt_in AND DID SEQUENCE (add_to_cart THEN NOT purchase) WITHIN 1d;", "left_cart created")
	begin("CREATE TRIGGER remind ON SEGMENT left_cart ENTERED POST 'http://" + r.host + "/cart'")
	begin("WITH (after = 1m, every = 7d, hours = '09:00-20:00', zone = tz, expires = 20h, secret = '" + r.secret + "',")
	const inCart = "SINCE coalesce(last(purchase WITHIN 1d).time, now() - 1d)"
	const items, total = "values(add_to_cart.product " + inCart + ") AS items", "sum(add_to_cart.price " + inCart + ") AS total"
	begin("fields = (email, " + items + ",")
	w.ask(total+"));", "trigger remind created")
	note("define")

	for _, c := range [][2]string{{"anna", "Europe/Warsaw"}, {"ben", "Europe/Warsaw"}, {"chie", "Asia/Tokyo"}} {
		w.ask("UPSERT CONTACT '"+c[0]+"' SET email = '"+c[0]+"@example.com', email_opt_in = TRUE, tz = '"+c[1]+"';", "created")
		w.ask("TRACK add_to_cart FOR '"+c[0]+"' (product = 'Boots', price = 89.90);", "stored")
	}
	note("carts")

	passed.Store(30_000)
	w.ask("TRACK purchase FOR 'ben' (order_id = 'o1', product = 'Boots', amount = 89.90);", "stored")
	w.ask("TRACK add_to_cart FOR 'anna' (product = 'Hat', price = 20);", "stored")
	note("purchase")
	awaits("overtaken 1")
	passed.Store(60_000)
	r.prints(t, "remind anna@example.com")
	awaits("active,1,")
	awaits(",1,hours 1,")
	passed.Store(90_000)

	w.ask("TRACK purchase FOR 'anna' (order_id = 'o2', product = 'Boots', amount = 109.90);", "stored")
	passed.Store(120_000)
	w.ask("TRACK add_to_cart FOR 'anna' (product = 'Scarf', price = 35);", "stored")
	passed.Store(180_000)
	awaits("every 1")
	if cart := s.answer(t, "SELECT "+items+", "+total+" FROM contacts WHERE id = 'anna'"); strings.Contains(cart, "Boots") || !strings.Contains(cart, ",35") {
		t.Errorf("the next reminder would not have the scarf alone:\n%s", cart)
	}
	w.ask("SHOW HELD OF TRIGGER remind;", "overtaken")
	note("held")
	shown["receiver"] = asOnPage.Replace(r.printed)
	showsScreens(t, cartPage, shown, len(shown))
}
