package main

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"os"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

// The program's credentials: the JSON in COMPAT_LOGIN. Without it the client does not authenticate.
func login() []kgo.Opt {
	said := os.Getenv("COMPAT_LOGIN")
	if said == "" {
		return nil
	}
	var who struct{ Protocol, Mechanism, Username, Password, CA string }
	check(json.Unmarshal([]byte(said), &who))
	options := []kgo.Opt{}
	switch who.Mechanism {
	case "PLAIN":
		options = append(options, kgo.SASL(plain.Auth{User: who.Username, Pass: who.Password}.AsMechanism()))
	case "SCRAM-SHA-256":
		options = append(options, kgo.SASL(scram.Auth{User: who.Username, Pass: who.Password}.AsSha256Mechanism()))
	case "SCRAM-SHA-512":
		options = append(options, kgo.SASL(scram.Auth{User: who.Username, Pass: who.Password}.AsSha512Mechanism()))
	default:
		check(fmt.Errorf("no mechanism is named %q", who.Mechanism))
	}
	if who.Protocol == "SASL_SSL" {
		roots := x509.NewCertPool()
		pem, err := os.ReadFile(who.CA)
		check(err)
		roots.AppendCertsFromPEM(pem)
		options = append(options, kgo.DialTLSConfig(&tls.Config{RootCAs: roots}))
	}
	return options
}
