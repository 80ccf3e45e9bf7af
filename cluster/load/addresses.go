package load

import (
	"context"
	"io"
	"strings"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
)

// addressBytesAtOnce is about how much of a file one statement has. With the shortest addresses that is below schema.MaxListValues.
const addressBytesAtOnce = 256 << 10

// AddressesConfig is one UNSUBSCRIBE FILE or SUBSCRIBE FILE.
type AddressesConfig struct {
	Client   *client.Client
	Base     string
	Stmt     *ast.Subscription
	Progress Progress
	// Run sends a statement that has some of the addresses in the place of the file.
	Run func(*ast.Subscription) error
}

// Addresses reads the addresses of a file: those of the column that the statement says, else of the one that is called as the channel's
// attribute, else of the only one. Nothing is sent before all of the file is read. Errors have no text of the statement.
func Addresses(ctx context.Context, cfg AddressesConfig) (hint string, _ error) {
	addresses, hint, err := readAddresses(ctx, cfg)
	for len(addresses) > 0 && err == nil {
		part := *cfg.Stmt
		part.File = nil
		part.Map = nil
		for size := 0; len(addresses) > 0 && size < addressBytesAtOnce; addresses = addresses[1:] {
			part.Addresses = append(part.Addresses, &ast.Literal{Kind: ast.LitText, Text: addresses[0]})
			size += len(addresses[0]) + len("'', ")
		}
		err = cfg.Run(&part)
	}
	return hint, err
}

func readAddresses(ctx context.Context, cfg AddressesConfig) (addresses []string, hint string, _ error) {
	defer cfg.Progress.Done()
	s := cfg.Stmt
	if cfg.Base == "" {
		return nil, "", diag.New(diag.Name, s.Channel.At, "a channel needs a base and none was named").WithHint("name it with --base or USE")
	}
	sch, err := cfg.Client.Schema(ctx, cfg.Base)
	if err != nil {
		return nil, "", err
	}
	ch, err := bind.Channel(s.Channel, sch)
	if err != nil {
		return nil, "", err
	}
	f := &columnReader{
		client: cfg.Client, column: ch.Address, source: source{file: s.File, take: s.Map}, progress: cfg.Progress,
		// Taking a header for an address does no harm. The opposite loses a refusal.
		isValue: func(first string) (bool, error) { return strings.ContainsAny(first, "@0123456789"), nil },
		collect: func(address []byte) { addresses = append(addresses, string(address)) },
	}
	err = f.send(ctx, cfg.Base, "a channel", s.Channel, func(_ client.Filling, rows io.Reader) error {
		_, err := io.Copy(io.Discard, rows)
		return err
	})
	switch {
	case err != nil:
		return nil, "", err
	case len(addresses) == 0:
		return nil, "", diag.New(diag.Invalid, s.File.At, "%s has no addresses", s.File.Text).WithHint("check the file")
	case len(s.Map) == 0 && len(f.rows.Columns()) > 1 && !strings.EqualFold(f.taken, ch.Address):
		return nil, "", diag.New(diag.Invalid, s.File.At, "%s has no column %s; nothing was changed", s.File.Text, phrase.Name(ch.Address)).
			WithHint("say which of %s has the addresses: FILE 'file' (address = column)", phrase.List(f.rows.Columns()))
	}
	notes := f.rows.Notes()
	if f.skipped > 0 {
		notes = append(notes, phrase.Counted(uint64(f.skipped), "row")+" without an address")
	}
	return addresses, strings.Join(notes, "; "), nil
}
