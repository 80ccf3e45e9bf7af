package webhook

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"strconv"
	"strings"
	"time"
)

const secretPrefix = "whsec_"

// NewSecret returns a random signing secret.
func NewSecret() string {
	var key [24]byte
	_, _ = rand.Read(key[:]) // it never fails
	return secretPrefix + base64.StdEncoding.EncodeToString(key[:])
}

// ParseSecret returns the key of a signing secret. The error does not repeat the secret.
func ParseSecret(secret string) ([]byte, error) {
	text, ok := strings.CutPrefix(secret, secretPrefix)
	key, err := base64.StdEncoding.DecodeString(text)
	if !ok || err != nil || len(key) < 24 || len(key) > 64 {
		return nil, errors.New("a secret is whsec_ followed by 24 to 64 random bytes in base64")
	}
	return key, nil
}

// timestampOf returns the value of the header webhook-timestamp.
func timestampOf(now time.Time) string { return strconv.FormatInt(now.Unix(), 10) }

// signatures returns the value of the header webhook-signature. That of the newest secret comes first.
func (m *Message) signatures(now time.Time) (string, error) {
	secrets := []string{m.Secret}
	for old, end := range m.OldSecrets {
		if now.Before(end) {
			secrets = append(secrets, old)
		}
	}
	signed := make([]string, len(secrets))
	for i, secret := range secrets {
		key, err := ParseSecret(secret)
		if err != nil {
			return "", err
		}
		signed[i] = signature(key, m.ID, timestampOf(now), m.Body)
	}
	return strings.Join(signed, " "), nil
}

// signature returns one signature, with its version.
func signature(key []byte, id, timestamp string, body []byte) string {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(id + "." + timestamp + "."))
	mac.Write(body)
	return "v1," + base64.StdEncoding.EncodeToString(mac.Sum(nil))
}
