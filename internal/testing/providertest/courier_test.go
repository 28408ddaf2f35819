package providertest

import (
	"bytes"
	"io"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

const (
	virtualURL = "http://triggerd.example.com"
	webhookURL = virtualURL + "/v1/tenants/" + tenantID + "/hooks/" + hookID
)

// fate has a delay for each copy of a webhook that arrives.
type fate []time.Duration

var (
	punctual = fate{20 * time.Millisecond}
	late     = fate{10 * time.Second}
	repeated = fate{20 * time.Millisecond, 25 * time.Second}
	lost     = fate{}
)

// courier takes the webhooks of a stand-in, and delivers them in virtual time.
type courier struct {
	t       *testing.T
	client  *http.Client
	sending sync.WaitGroup

	mu   sync.Mutex
	fate fate
}

// with makes a change whose webhooks have a fate.
func (c *courier) with(f fate, change func()) {
	c.setFate(f)
	change()
	c.setFate(punctual)
}

func (c *courier) setFate(f fate) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.fate = f
}

func (c *courier) RoundTrip(r *http.Request) (*http.Response, error) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return nil, err
	}
	c.take(Webhook{r.Header, body})
	return emptyResponse(r, http.StatusOK), nil
}

func (c *courier) take(webhook Webhook) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, delay := range c.fate {
		c.sending.Go(func() {
			select {
			case <-time.After(delay):
				c.deliver(webhook)
			case <-c.t.Context().Done():
			}
		})
	}
}

func (c *courier) deliver(webhook Webhook) {
	request, _ := http.NewRequest(http.MethodPost, webhookURL, bytes.NewReader(webhook.Body))
	request.Header = webhook.Header.Clone()
	response, err := c.client.Do(request)
	if assert.NoError(c.t, err) {
		text, _ := io.ReadAll(response.Body)
		_ = response.Body.Close()
		assert.Less(c.t, response.StatusCode, 300, "%s", text)
	}
}
