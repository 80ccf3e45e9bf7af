package api_test

import (
	"context"
	"fmt"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/node"
)

// printer is an api.Sink that prints the first column of each answer.
type printer struct{}

func (printer) Begin(*arrow.Schema) error { return nil }

func (printer) Record(rows arrow.Record) error {
	for i := range int(rows.NumRows()) {
		fmt.Println(rows.Column(0).ValueStr(i))
	}
	return nil
}

// Message gets answers such as "1 contact created".
func (printer) Message(string) error { return nil }

// This program embeds the database: it opens a node, writes two contacts and counts one of them.
func Example() {
	ctx := context.Background()
	n, err := node.Open(node.Config{}) // set Dir to keep the data on disk
	if err != nil {
		fmt.Println(err)
		return
	}
	defer n.Close(ctx)
	service := api.New(n, api.Config{})
	defer service.Close()

	for _, statement := range []string{
		"CREATE BASE shop",
		"UPSERT CONTACT 'anna' SET country = 'PL'",
		"UPSERT CONTACT 'ben' SET country = 'DE'",
		"COUNT country = 'PL'",
	} {
		_, err := service.Local().Query(ctx, api.Request{Base: "shop", Text: statement}, printer{})
		if err != nil {
			fmt.Println(err)
			return
		}
	}
	// Output: 1
}
