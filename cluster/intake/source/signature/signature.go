// Package signature verifies the signatures that providers put on their webhooks. It knows nothing of sources or their write keys.
//
// A [Scheme] is one provider's method. Its secret is checked once, when the source is created, and each request is then verified against
// the raw body.
//
// Invariants:
//
//   - HMACs are compared in constant time.
//   - No error contains the secret, the signature or the body, so errors can be shown and logged.
//   - Only Stripe's signatures expire. With the other schemes a captured request can be replayed, and only the deduplication of its rows
//     limits the effect.
package signature

import (
	"crypto/ecdsa"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Request is what is signed.
type Request struct {
	Header  http.Header
	Body    []byte
	Arrival time.Time
}

// Scheme is the way in which one provider signs.
type Scheme struct {
	// CoversBody says whether the body is part of what is signed. If not, whoever has seen one signature can send any body with it.
	CoversBody bool

	checkSecret func(secret string) error // nil: any text is a valid secret
	verify      func(secret string, r *Request) error
}

var schemes = map[string]*Scheme{
	"sendgrid": {CoversBody: true, verify: sendGrid, checkSecret: func(secret string) error {
		_, err := sendGridKey(secret)
		return err
	}},
	"mailgun": {verify: mailgun},
	"shopify": {CoversBody: true, verify: shopify},
	"stripe":  {CoversBody: true, verify: stripe},
}

// Named returns a scheme, or nil.
func Named(name string) *Scheme { return schemes[name] }

// Names returns those of all schemes, sorted.
func Names() []string { return slices.Sorted(maps.Keys(schemes)) }

// CheckSecret refuses a secret with which no signature could be verified. The error does not repeat it.
func (s *Scheme) CheckSecret(secret string) error {
	switch {
	case secret == "":
		return errors.New("the secret is empty")
	case s.checkSecret != nil:
		return s.checkSecret(secret)
	}
	return nil
}

// Verify returns an error unless the request is signed with the secret.
func (s *Scheme) Verify(secret string, r *Request) error { return s.verify(secret, r) }

var errMismatch = errors.New("the signature of the request does not match the source's secret")

func lacks(what string) error { return fmt.Errorf("the request is not signed: it has no %s", what) }

func hmacOf(secret, prefix string, body []byte) []byte {
	mac := hmac.New(sha256.New, []byte(secret))
	mac.Write([]byte(prefix))
	mac.Write(body)
	return mac.Sum(nil)
}

// matches compares in constant time.
func matches(want []byte, given string, decode func(string) ([]byte, error)) error {
	got, err := decode(given)
	if err != nil || !hmac.Equal(got, want) {
		return errMismatch
	}
	return nil
}

// shopify checks an HMAC of the body.
func shopify(secret string, r *Request) error {
	const header = "X-Shopify-Hmac-Sha256"
	given := r.Header.Get(header)
	if given == "" {
		return lacks("header " + header)
	}
	return matches(hmacOf(secret, "", r.Body), given, base64.StdEncoding.DecodeString)
}

// stripeTolerance is how old a signature of Stripe may be. Each attempt to deliver an event has a new one.
const stripeTolerance = 5 * time.Minute

// stripe checks an HMAC of a time and the body. While a secret is rolled, the header has a signature for each.
func stripe(secret string, r *Request) error {
	const header = "Stripe-Signature"
	var signedAt string
	var signatures []string
	for part := range strings.SplitSeq(r.Header.Get(header), ",") {
		name, value, _ := strings.Cut(strings.TrimSpace(part), "=")
		switch name {
		case "t":
			signedAt = value
		case "v1":
			signatures = append(signatures, value)
		}
	}
	seconds, err := strconv.ParseInt(signedAt, 10, 64)
	if err != nil || len(signatures) == 0 {
		return lacks("header " + header + " with t and v1")
	}
	want := hmacOf(secret, signedAt+".", r.Body)
	if !slices.ContainsFunc(signatures, func(given string) bool { return matches(want, given, hex.DecodeString) == nil }) {
		return errMismatch
	}
	if seconds < r.Arrival.Add(-stripeTolerance).Unix() {
		return errors.New("the signature of the request is more than five minutes old by the server's clock")
	}
	return nil
}

// mailgun checks an HMAC of a time and a token, which are members of the body. The rest of the body is not signed.
func mailgun(secret string, r *Request) error {
	var body struct {
		Signature struct {
			Timestamp        json.Number
			Token, Signature string
			Parent           string `json:"parent-signature"` // of a subaccount's event, under the main account's key
		}
	}
	if json.Unmarshal(r.Body, &body) != nil || body.Signature.Signature == "" {
		return lacks("member signature")
	}
	s := body.Signature
	want := hmacOf(secret, s.Timestamp.String()+s.Token, nil)
	if matches(want, s.Parent, hex.DecodeString) == nil {
		return nil
	}
	return matches(want, s.Signature, hex.DecodeString)
}

// sendGrid checks an ECDSA signature of a time and the body. The secret is SendGrid's public key.
func sendGrid(secret string, r *Request) error {
	const header = "X-Twilio-Email-Event-Webhook-Signature"
	given := r.Header.Get(header)
	if given == "" {
		return lacks("header " + header)
	}
	key, err := sendGridKey(secret)
	if err != nil {
		return err
	}
	digest := sha256.New()
	digest.Write([]byte(r.Header.Get("X-Twilio-Email-Event-Webhook-Timestamp")))
	digest.Write(r.Body)
	signature, err := base64.StdEncoding.DecodeString(given)
	if err != nil || !ecdsa.VerifyASN1(key, digest.Sum(nil), signature) {
		return errMismatch
	}
	return nil
}

// sendGridKey reads a public key in base64, with or without the lines of PEM around it.
func sendGridKey(text string) (*ecdsa.PublicKey, error) {
	der, _ := base64.StdEncoding.DecodeString(strings.TrimSpace(text)) // what is not base64 is no key either
	if block, _ := pem.Decode([]byte(text)); block != nil {
		der = block.Bytes
	}
	parsed, _ := x509.ParsePKIXPublicKey(der)
	key, ok := parsed.(*ecdsa.PublicKey)
	if !ok {
		return nil, errors.New("the secret is not the verification key of a signed Event Webhook, which is a public key of ECDSA in base64")
	}
	return key, nil
}
