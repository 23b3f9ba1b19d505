// Package told reads the settings of a client program, and prints its result as one line of JSON.
package told

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"os"
	"time"
)

// Patience is the timeout for a whole run.
const Patience = 25 * time.Second

// Settings holds the parameters of one run.
type Settings struct {
	Bootstrap, Mechanism, User, Password, Token, CA, Topic, Group string
}

// TLS returns a configuration that trusts only the CA certificate in the settings.
func (s Settings) TLS() *tls.Config {
	text, err := os.ReadFile(s.CA)
	if err != nil {
		panic(err)
	}
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(text)
	return &tls.Config{RootCAs: pool, ServerName: "localhost"}
}

// Answer calls play with the settings, and prints the consumed values or the error.
func Answer(play func(Settings) ([]string, error)) {
	text, err := os.ReadFile(os.Args[1])
	if err != nil {
		panic(err)
	}
	var settings Settings
	if err := json.Unmarshal(text, &settings); err != nil {
		panic(err)
	}
	said := map[string]any{}
	if read, err := play(settings); err != nil {
		said["error"] = err.Error()
	} else {
		said["read"] = read
	}
	line, err := json.Marshal(said)
	if err != nil {
		panic(err)
	}
	fmt.Println(string(line))
}
