package screens

import (
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/client"
)

// TestLiveView: transitions appear above one line of totals, and Ctrl-C leads back to the prompt.
func TestLiveView(t *testing.T) {
	s := serve(t)
	w := open(t, s, 100, 24)
	c, _ := client.New(s.url)
	write := func(statement string) {
		answer, err := c.Query(t.Context(), "shop", statement, "json")
		if err != nil {
			t.Fatal(err)
		}
		answer.Body.Close()
	}
	write("UPSERT CONTACT 'anna' SET country = 'IS'")
	write("CREATE LIVE SEGMENT iceland AS country = 'IS'")
	w.start()
	w.clear()
	w.enter("WATCH SEGMENT iceland FROM START WITH (fields = (country));")
	w.wait("1 member, 0 entered, 0 left as of")
	write("UPSERT CONTACT 'ben' SET country = 'IS'")
	write("UPSERT CONTACT 'anna' SET country = 'NO'")
	w.wait("1 member, 1 entered, 1 left as of")
	w.wait("- left     iceland  anna  country: NO")
	w.keys("C-c")
	w.wait("to go on: WATCH SEGMENT iceland FROM '")
	w.prompt()
	if screen := w.screen(); strings.Count(screen, "as of") != 1 || strings.Contains(screen, "interrupted") {
		t.Errorf("the screen is\n%s", screen)
	}
}
