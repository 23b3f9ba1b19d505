package shop

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"testing"
)

// fields is a JSON object.
type fields = map[string]any

// broker has the addresses of the broker that the tests of this package share.
var broker struct {
	BootstrapServers string `json:"bootstrapServers"`
	ControlURL       string `json:"controlUrl"`
}

// TestMain uses the broker of `samsa run` if there is one. Otherwise it starts its own.
func TestMain(m *testing.M) {
	broker.BootstrapServers = os.Getenv("KAFKA_BOOTSTRAP_SERVERS")
	broker.ControlURL = os.Getenv("SAMSA_CONTROL_URL")
	if broker.ControlURL == "" {
		stop, err := startBroker()
		if err != nil {
			fmt.Fprintln(os.Stderr, "Cannot start Samsa:", err)
			os.Exit(1)
		}
		defer stop()
	}
	m.Run()
}

// startBroker runs `samsa embed`, which exits when its standard input closes. That also happens if
// this process is killed.
func startBroker() (stop func(), err error) {
	command := exec.Command("samsa", "embed")
	command.Stderr = os.Stderr
	input, err := command.StdinPipe()
	if err != nil {
		return nil, err
	}
	output, err := command.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := command.Start(); err != nil {
		return nil, err
	}
	if err := json.NewDecoder(output).Decode(&broker); err != nil {
		input.Close()
		return nil, fmt.Errorf("it exited before it was ready: %w", errors.Join(command.Wait(), err))
	}
	return func() {
		input.Close()
		_ = command.Wait()
	}, nil
}

// resetBroker gives a test empty topics, and logs the broker's diagnostics if the test fails.
// topics maps names to partition counts.
func resetBroker(t *testing.T, topics fields) {
	t.Helper()
	samsa(t, "POST", "/declared-topics", fields{"topics": topics})
	samsa(t, "POST", "/reset", nil)
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(samsa(t, "GET", "/diagnostics", nil)[0]["text"])
		}
	})
}

// samsa calls the broker's control API. It returns one JSON object for each line of the response.
func samsa(t *testing.T, method, path string, body any) []fields {
	t.Helper()
	var sent io.Reader
	if body != nil {
		text, err := json.Marshal(body)
		if err != nil {
			t.Fatal(err)
		}
		sent = bytes.NewReader(text)
	}
	request, err := http.NewRequest(method, broker.ControlURL+path, sent)
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	var lines []fields
	for decoder := json.NewDecoder(response.Body); ; {
		var line fields
		if err := decoder.Decode(&line); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			t.Fatal(err)
		}
		lines = append(lines, line)
	}
	if response.StatusCode >= 400 {
		t.Fatal(lines[0]["error"])
	}
	return lines
}
