package protocol

// A message that has a secret ends in SecretFollows and the secret. The header Muster-Message, which proxies and tracing record, has
// SecretInBody in their place.
const (
	SecretFollows = " is shown only now: "
	SecretInBody  = " is in the body of this answer"
)
