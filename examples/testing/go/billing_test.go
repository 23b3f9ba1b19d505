package shop

import (
	"context"
	"testing"
)

// start resets the broker and runs the service under test until the test finishes.
func start(t *testing.T) {
	t.Helper()
	resetBroker(t, fields{"orders": 1, "invoices": 1})
	ctx, stop := context.WithCancel(context.Background())
	stopped := make(chan error)
	go func() { stopped <- Bill(ctx, broker.BootstrapServers) }()
	t.Cleanup(func() {
		stop()
		if err := <-stopped; err != nil {
			t.Error(err)
		}
	})
}

func TestAPaidOrderGetsOneInvoice(t *testing.T) {
	start(t)
	samsa(t, "POST", "/topics/orders/records", fields{"value": order{ID: 7, Total: 30, Paid: true}})
	found := samsa(t, "POST", "/topics/invoices/wait", fields{"key": "7", "timeoutMs": 20_000})
	if value := found[0]["value"]; value != `{"order":7,"total":30}` {
		t.Errorf("unexpected invoice: %v", value)
	}
	samsa(t, "POST", "/groups/billing/wait", fields{"timeoutMs": 20_000})
	if found := samsa(t, "GET", "/topics/invoices/records", nil); len(found) != 1 {
		t.Errorf("expected one invoice, got %v", found)
	}
}

func TestAnUnpaidOrderGetsNoInvoice(t *testing.T) {
	start(t)
	samsa(t, "POST", "/topics/orders/records", fields{"value": order{ID: 8, Total: 30}})
	samsa(t, "POST", "/groups/billing/wait", fields{"timeoutMs": 20_000})
	if found := samsa(t, "GET", "/topics/invoices/records", nil); len(found) != 0 {
		t.Errorf("expected no invoices, got %v", found)
	}
}

func TestALostResponseDoesNotDuplicateTheInvoice(t *testing.T) {
	start(t)
	samsa(t, "POST", "/faults", fields{"api": "Produce", "topic": "invoices", "times": 1, "then": "dropReply"})
	samsa(t, "POST", "/topics/orders/records", fields{"value": order{ID: 9, Total: 30, Paid: true}})
	samsa(t, "POST", "/groups/billing/wait", fields{"timeoutMs": 20_000})
	if found := samsa(t, "GET", "/topics/invoices/records", nil); len(found) != 1 {
		t.Errorf("expected one invoice, got %v", found)
	}
	if sent := samsa(t, "GET", "/requests?api=Produce", nil); len(sent) < 2 {
		t.Errorf("expected a retry of the Produce request, got %v", sent)
	}
}
