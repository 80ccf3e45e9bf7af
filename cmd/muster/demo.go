package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/musterdb/muster/bench/shop"
	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cmd/internal/render"
	"github.com/musterdb/muster/cmd/internal/shell"
	"github.com/musterdb/muster/cmd/internal/synthetic"
)

// demoCmd opens a shell on a made-up shop in memory.
type demoCmd struct {
	Contacts int    `help:"Contacts of the shop, up to 10,000,000; events come to about six times as many." default:"200000"`
	Seed     uint64 `help:"The same seed gives the same contacts." default:"1"`
	HTTP     string `help:"Address of the HTTP listener, loopback only; without it 127.0.0.1:7070, or another port if that is taken." placeholder:"HOST:PORT"`
	Command  string `short:"c" help:"Run these statements and exit." placeholder:"STMT" xor:"what"`
	Serve    bool   `help:"Serve until Ctrl-C, without a shell." xor:"what"`
	Rate     int    `help:"Simulated visits per second; 0 disables them." default:"10"`
	Nodes    int    `help:"Nodes of a cluster on this machine, up to 9, each with a port of its own." default:"1"`

	Triggers triggerFlags `embed:""`
}

// Help is the example that --help shows.
func (demoCmd) Help() string {
	return `Examples:
  muster demo
  muster demo -c "COUNT country = 'DE' AND DID purchase AT LEAST 2 TIMES WITHIN 90d"
  muster demo -c "REPORT CAMPAIGNS BY WATERFALL activity WITH (since = now() - 30d)"
  muster demo --nodes 3
  muster demo --serve --http 127.0.0.1:7070

Without a terminal it runs five queries and exits. Nothing is left on disk.`
}

const (
	demoBase     = "demo"
	demoAddress  = "127.0.0.1:7070"
	mostDemo     = 10_000_000
	mostDemoRate = 10_000
)

// Run makes the shop, starts the server, does what was asked, and leaves nothing behind.
func (c *demoCmd) Run(ctx context.Context, io streams) (err error) {
	if c.Contacts < 1 || c.Contacts > mostDemo || c.Rate < 0 || c.Rate > mostDemoRate {
		return usagef("the demo has 1 to %s contacts, of whom 0 to %s a second come by", humanize.Comma(mostDemo), humanize.Comma(mostDemoRate))
	}
	if c.Nodes < 1 || c.Nodes > mostDemoNodes {
		return usagef("the demo has 1 to %d nodes", mostDemoNodes)
	}
	guard, err := c.Triggers.guard()
	if err != nil {
		return err
	}
	listener, err := c.listen()
	if err != nil {
		return err
	}
	defer listener.Close()
	var nodes demoNodes
	defer func() { err = errors.Join(err, nodes.close()) }()
	if err := nodes.start(ctx, io, c.Nodes, node.Config{TriggerGuard: guard, Leaves: usualLeaves << 20}, listener); err != nil {
		return err
	}
	svc := nodes.servers[0].Service()
	cfg := shop.Config{Seed: c.Seed, Contacts: c.Contacts, Clock: time.Now().UTC()}
	if err := c.fill(ctx, svc, cfg, io); err != nil {
		return err
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	if nodes.serve(); c.Nodes > 1 {
		fmt.Fprintf(io.err, "%d nodes answer at %s. SHOW NODES and SHOW GROUPS describe them.\n", c.Nodes, strings.Join(nodes.urls, ", "))
	}
	return c.attend(ctx, svc, cfg, nodes.urls[0], io)
}

// listen opens the address that was asked for, or the usual one, or any.
func (c *demoCmd) listen() (net.Listener, error) {
	if c.HTTP != "" {
		return listen(c.HTTP)
	}
	if l, err := listen(demoAddress); err == nil {
		return l, nil
	}
	return listen("127.0.0.1:0")
}

// fill loads the shop and says how long it took.
func (c *demoCmd) fill(ctx context.Context, svc *api.Service, cfg shop.Config, io streams) error {
	begin := time.Now()
	progress := render.NewProgress(io.err, io.terminal)
	err := synthetic.LoadShop(ctx, svc, demoBase, cfg, progress)
	if err == nil {
		err = synthetic.AddCatalogue(ctx, svc, demoBase)
	}
	progress.Done()
	if err == nil {
		err = synthetic.AddCampaigns(ctx, svc, demoBase)
	}
	if err == nil {
		err = synthetic.AddLiveSegments(ctx, svc, demoBase)
	}
	if err != nil {
		return err
	}
	fmt.Fprintf(io.err, "A shop with %s contacts and what they did in 400 days is in memory after %s.\n", humanize.Comma(int64(c.Contacts)), time.Since(begin).Round(10*time.Millisecond))
	return nil
}

// attend does what the demo was started for.
func (c *demoCmd) attend(ctx context.Context, svc *api.Service, cfg shop.Config, url string, io streams) error {
	terminal := isTerminal(os.Stdin) && io.out == os.Stdout && isTerminal(os.Stdout) && io.terminal
	switch {
	case c.Command != "":
		return (&queryCmd{Server: serverFlags{URL: url}, Base: demoBase, Format: "table", Command: c.Command}).Run(ctx, io)
	case !terminal && !c.Serve:
		return c.questions(ctx, url, io)
	}
	go c.live(ctx, svc, cfg, io)
	if c.Serve {
		fmt.Fprintf(io.err, "%s\nStop it with Ctrl-C.\n", c.banner(url))
		<-ctx.Done()
		return nil
	}
	server, err := client.New(url)
	if err != nil {
		return err
	}
	return shell.Run(ctx, shell.Config{Client: server, Base: demoBase, In: os.Stdin, Out: io.out, Err: io.err, Terminal: true, Banner: c.banner(url)})
}

// live lets events arrive while the demo runs.
func (c *demoCmd) live(ctx context.Context, svc *api.Service, cfg shop.Config, io streams) {
	if c.Rate == 0 {
		return
	}
	if err := synthetic.Live(ctx, svc, demoBase, cfg, c.Rate); err != nil {
		fmt.Fprintf(io.err, "the shop stands still: %v\n", err)
	}
}

// banner says where the demo is to be found, and how from elsewhere.
func (c *demoCmd) banner(url string) string {
	moving := "It stands still."
	if c.Rate > 0 {
		moving = fmt.Sprintf("About %d visits a second keep arriving.\nSee who enters and leaves a live segment:\n  WATCH SEGMENT cart_waiting, came_back WITH (fields = (first_name));", c.Rate)
	}
	return fmt.Sprintf("The shop is served at %s until you leave. %s\nFrom another window:\n  curl '%s/v1/query?base=%s' --data \"COUNT DID visit WITHIN 1m\"\n%s",
		url, moving, url, demoBase, consoleLine(url))
}

// questions asks the five that one begins with.
func (c *demoCmd) questions(ctx context.Context, url string, io streams) error {
	for _, q := range shop.Questions {
		fmt.Fprintf(io.out, "\n%s\n  %s\n", q.What, q.Text)
		begin := time.Now()
		if err := (&queryCmd{Server: serverFlags{URL: url}, Base: demoBase, Format: "table", Command: q.Text}).Run(ctx, io); err != nil {
			return err
		}
		fmt.Fprintf(io.out, "%.1f ms\n", float64(time.Since(begin).Microseconds())/1000)
	}
	_, err := fmt.Fprint(io.out, demoGoOn)
	return err
}

const demoGoOn = `
Go on in the shell:
  muster demo
or with a server and your own data:
  muster serve --data ./data
  muster shell
`
