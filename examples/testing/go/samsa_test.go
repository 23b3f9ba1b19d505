package shop

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"os"
	"testing"
)

// fields is a JSON object.
type fields = map[string]any

// samsa calls the control API of the broker that `samsa run -- go test` started.
// It returns one JSON object for each line of the response.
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
	request, err := http.NewRequest(method, os.Getenv("SAMSA_CONTROL_URL")+path, sent)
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
