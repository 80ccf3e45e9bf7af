package client_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/musterdb/muster/cluster/client"
)

// This program exports the result of a query with a parameter as CSV. The example of cluster/server runs a client against a server.
func Example() {
	c, err := client.Open(client.Config{URL: "http://127.0.0.1:7070"})
	if err != nil {
		fmt.Println(err)
		return
	}
	answer, err := c.Ask(context.Background(), client.Statement{
		Base:   "shop",
		Text:   "SELECT id FROM contacts WHERE country = $country",
		Params: map[string]any{"country": "PL"},
	}, "csv")
	if refused, ok := errors.AsType[*client.ServerError](err); ok {
		fmt.Println(refused.Code, refused.Message)
		return
	}
	if err != nil {
		fmt.Println(err)
		return
	}
	defer answer.Body.Close()
	if _, err := io.Copy(os.Stdout, answer.Body); err != nil {
		fmt.Println(err)
	}
}
