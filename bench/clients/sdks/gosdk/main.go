// Command gosdk sends one customer's visit through Segment's SDK for Go: gosdk URL KEY.
package main

import (
	"log"
	"os"
	"time"

	"github.com/segmentio/analytics-go/v3"
)

func main() {
	const user = "go"
	products := []analytics.Product{{SKU: "a", Price: 19}, {SKU: "b", Price: 8.5}}
	send(analytics.Page{AnonymousId: "go-device", Name: "Home"})
	send(
		analytics.Identify{UserId: user, AnonymousId: "go-device", Traits: analytics.Traits{"plan": "pro", "address": map[string]string{"city": "Oslo"}}},
		analytics.Track{
			UserId: user, Event: "Order Completed", Timestamp: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC),
			Properties: analytics.NewProperties().SetOrderId("o1").SetTotal(27.5).SetProducts(products...),
		},
		analytics.Group{UserId: user, GroupId: "g1"},
		analytics.Screen{AnonymousId: "go-phone", Name: "Cart"},
	)
	send(analytics.Alias{UserId: user, PreviousId: "go-phone"})
}

// send makes one batch. The SDK sends what it has only when it is closed, or by its timer.
func send(messages ...analytics.Message) {
	sdk, err := analytics.NewWithConfig(os.Args[2], analytics.Config{Endpoint: os.Args[1]})
	for i := 0; err == nil && i < len(messages); i++ {
		err = sdk.Enqueue(messages[i])
	}
	if err == nil {
		err = sdk.Close()
	}
	if err != nil {
		log.Fatal(err)
	}
}
