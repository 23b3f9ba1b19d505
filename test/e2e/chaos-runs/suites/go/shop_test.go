package shop

import (
	"os"
	"os/exec"
	"strconv"
	"testing"
)

func send(t *testing.T, topic string) int {
	t.Log("sending to", topic)
	text, err := exec.Command("node", os.Getenv("SEND"), topic).Output()
	if err != nil {
		t.Fatal(err)
	}
	offset, _ := strconv.Atoi(string(text))
	return offset
}

func TestShop(t *testing.T) {
	t.Run("passes", func(t *testing.T) { send(t, "passes") })
	t.Run("changes", func(t *testing.T) {
		if offset := send(t, "changed"); offset != 0 {
			t.Errorf("wrong offset: got %d", offset)
		}
	})
}

func TestBreaks(t *testing.T) {
	t.Log([]string{"first"}[send(t, "broken")])
}
