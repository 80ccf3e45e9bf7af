package signature

import (
	"net/http"
	"strings"
	"testing"
	"time"
)

// Stripe's SDK has made its signature, and OpenSSL the others.
const (
	body        = `{"n":1}`
	secret      = "whsec_a"
	sendGridPub = "MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEu1NN6IFGUrQ9hab7Ae9Zv7xxKAj6NlnfuVvUptSUkwgyaYEeWFKHiPfnAoxKjFyEwZBDXKtyXiJBZMvBk+7byQ=="
	ofSendGrid  = "MEUCIQCXmMmLt7jZeTHpiNz6Ms0ZcQFvXknS8KKUZvTyl4ovZwIgBCgJSN87LeZiE62CdQg8+gDgNIFChJdFhkwc3HfrC5o="
	ofShopify   = "j4as4DZLOOIaWM2Hx2PcWpGBWhWx4LftOdUlHFNiqnM="
	ofStripe    = "t=1767258000,v1=78d3e0207283e07ade9fe3b0b1d03fb822c9aa38b706df0707345a28012c6189"
	ofMailgun   = `{"signature":{"timestamp":"1767258000","token":"tok","signature":"ea5f3abd925cb719038f370fe2e30e3c9c0521263d652cde48bcc9c0e4f163eb"},"n":1}`
)

var signedAt = time.Unix(1767258000, 0)

func TestSignatures(t *testing.T) {
	for name, c := range map[string]struct {
		secret, body string
		header       http.Header
	}{
		"sendgrid": {sendGridPub, body, http.Header{"X-Twilio-Email-Event-Webhook-Signature": {ofSendGrid}, "X-Twilio-Email-Event-Webhook-Timestamp": {"1767258000"}}},
		"shopify":  {secret, body, http.Header{"X-Shopify-Hmac-Sha256": {ofShopify}}},
		"stripe":   {secret, body, http.Header{"Stripe-Signature": {"v1=00, " + ofStripe}}},
		"mailgun":  {secret, ofMailgun, nil},
	} {
		s := Named(name)
		if err := s.Verify(c.secret, &Request{c.header, []byte(c.body), signedAt}); err != nil || s.CheckSecret(c.secret) != nil {
			t.Errorf("%s: %v", name, err)
		}
		if s.Verify("other", &Request{c.header, []byte(c.body), signedAt}) == nil {
			t.Errorf("%s takes another secret", name)
		}
		if s.Verify(c.secret, &Request{nil, []byte(body), signedAt}) == nil {
			t.Errorf("%s takes a request without a signature", name)
		}
		changed := strings.Replace(c.body, `"n":1`, `"n":2`, 1)
		if refused := s.Verify(c.secret, &Request{c.header, []byte(changed), signedAt}) != nil; refused != s.CoversBody {
			t.Errorf("%s refuses another body: %v", name, refused)
		}
		if refused := s.Verify(c.secret, &Request{c.header, []byte(c.body), signedAt.Add(6 * time.Minute)}) != nil; refused != (name == "stripe") {
			t.Errorf("%s refuses an old signature: %v", name, refused)
		}
	}
}

func TestSubaccountOfMailgun(t *testing.T) {
	r := &Request{Body: []byte(strings.Replace(ofMailgun, `"signature":"`, `"signature":"00","parent-signature":"`, 1))}
	if err := mailgun(secret, r); err != nil {
		t.Error(err)
	}
	if mailgun("other", r) == nil {
		t.Error("another secret is taken")
	}
}
