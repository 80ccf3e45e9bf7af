package server_test

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"time"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/server"
)

// This program serves a database on a port of its own, and queries it as any other client would.
func Example() {
	socket, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		fmt.Println(err)
		return
	}
	s, err := server.Start(server.Config{HTTP: socket, Node: node.Config{}}) // set Node.Dir to keep the data on disk
	if err != nil {
		fmt.Println(err)
		return
	}
	defer s.Stop(time.Second, server.Unlimited)
	s.Open()

	c, err := client.New(s.URL())
	if err != nil {
		fmt.Println(err)
		return
	}
	for _, statement := range []string{"CREATE BASE shop", "UPSERT CONTACT 'anna' SET country = 'PL'", "SELECT id, country FROM contacts"} {
		answer, err := c.Query(context.Background(), "shop", statement, "csv")
		if err != nil {
			fmt.Println(err)
			return
		}
		if answer.Message == "" {
			_, err = io.Copy(os.Stdout, answer.Body)
		}
		answer.Body.Close()
		if err != nil {
			fmt.Println(err)
		}
	}
	// Output:
	// id,country
	// anna,PL
}
