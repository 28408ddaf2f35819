// Package brokertest has AMQP brokers for tests: a real RabbitMQ, and a stand-in that is checked
// against it.
package brokertest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/freeport"
)

// Both brokers have this user, and these queues on the default exchange.
const (
	User     = "triggerd"
	Password = "p@ss/w:rd #1" //nolint:gosec // of a broker on loopback that a test has started
	Queue    = "launches"
	// FullQueue rejects every message.
	FullQueue = "full"
)

// Broker is RabbitMQ or the stand-in.
type Broker interface {
	// URL has the user, but not the password.
	URL() string
	// Take removes and returns the messages of Queue.
	Take(tb testing.TB) []amqp.Delivery
	// Stop ends the broker and its connections. Start starts it again, with its messages.
	Stop(tb testing.TB)
	Start(tb testing.TB)
	// RaiseMemoryAlarm makes the broker block every connection that publishes, from now on.
	RaiseMemoryAlarm(tb testing.TB)
}

// debianServer is the script behind Debian's rabbitmq-server, which would switch to the user rabbitmq.
const debianServer = "/usr/lib/rabbitmq/bin/rabbitmq-server"

// RabbitMQ is a real broker on loopback, with its own files and port mapper.
type RabbitMQ struct {
	port   int
	env    []string
	log    string
	config string
	server *exec.Cmd
}

// StartRabbitMQ starts a broker that ends with the test.
func StartRabbitMQ(tb testing.TB) *RabbitMQ {
	tb.Helper()
	dir := tb.TempDir()
	r := &RabbitMQ{port: freeport.Port(tb), log: filepath.Join(dir, "output"), config: filepath.Join(dir, "rabbitmq.conf")}
	config := fmt.Sprintf("listeners.tcp.1 = 127.0.0.1:%d\ndistribution.listener.interface = 127.0.0.1\ndefault_user = %s\n", r.port, User)
	require.NoError(tb, os.WriteFile(r.config, []byte(config), 0o600))
	advanced := fmt.Sprintf("[{rabbit, [{default_pass, <<%q>>}]}].\n", Password)
	require.NoError(tb, os.WriteFile(filepath.Join(dir, "advanced.config"), []byte(advanced), 0o600))
	r.env = []string{
		"PATH=" + os.Getenv("PATH"), "HOME=" + dir, "LANG=C.UTF-8",
		"ERL_EPMD_ADDRESS=127.0.0.1", "ERL_EPMD_PORT=" + strconv.Itoa(freeport.Port(tb)),
		"RABBITMQ_NODENAME=test@localhost", "RABBITMQ_DIST_PORT=" + strconv.Itoa(freeport.Port(tb)),
		"RABBITMQ_CONFIG_FILE=" + r.config, "RABBITMQ_ADVANCED_CONFIG_FILE=" + filepath.Join(dir, "advanced.config"),
		"RABBITMQ_MNESIA_BASE=" + dir, "RABBITMQ_LOG_BASE=" + dir, "RABBITMQ_ENABLED_PLUGINS_FILE=" + filepath.Join(dir, "plugins"),
		"RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS=+sbwt none +sbwtdcpu none +sbwtdio none",
	}
	// Otherwise Erlang starts a port mapper that outlives the test.
	mapper := exec.CommandContext(tb.Context(), "epmd")
	mapper.Env = r.env
	require.NoError(tb, mapper.Start(), "install rabbitmq-server")
	tb.Cleanup(func() { _ = mapper.Wait() })
	tb.Cleanup(func() { r.Stop(tb) })
	r.Start(tb)
	r.withChannel(tb, func(ch *amqp.Channel) {
		_, err := ch.QueueDeclare(Queue, true, false, false, false, nil)
		require.NoError(tb, err)
		_, err = ch.QueueDeclare(FullQueue, true, false, false, false, amqp.Table{"x-max-length": 0, "x-overflow": "reject-publish"})
		require.NoError(tb, err)
	})
	return r
}

// URL implements Broker.
func (r *RabbitMQ) URL() string { return fmt.Sprintf("amqp://%s@127.0.0.1:%d", User, r.port) }

// Start implements Broker.
func (r *RabbitMQ) Start(tb testing.TB) {
	tb.Helper()
	output, err := os.Create(r.log)
	require.NoError(tb, err)
	defer func() { _ = output.Close() }()
	r.server = exec.Command(debianServer) //nolint:noctx // Stop ends it
	r.server.Env = r.env
	r.server.Stdout = output
	r.server.Stderr = output
	require.NoError(tb, r.server.Start())
	for began := time.Now(); ; time.Sleep(200 * time.Millisecond) {
		conn, err := r.dial()
		if err == nil {
			require.NoError(tb, conn.Close())
			return
		}
		if time.Since(began) > 3*time.Minute {
			said, _ := os.ReadFile(r.log)
			require.NoError(tb, err, "%s", said)
		}
	}
}

// Stop implements Broker.
func (r *RabbitMQ) Stop(tb testing.TB) {
	tb.Helper()
	if r.server == nil || r.server.Process == nil {
		return
	}
	_ = r.server.Process.Signal(syscall.SIGTERM)
	_ = r.server.Wait()
	r.server = nil
}

// RaiseMemoryAlarm implements Broker, by a restart with a limit that is always exceeded.
func (r *RabbitMQ) RaiseMemoryAlarm(tb testing.TB) {
	tb.Helper()
	r.Stop(tb)
	config, err := os.ReadFile(r.config)
	require.NoError(tb, err)
	require.NoError(tb, os.WriteFile(r.config, append(config, "vm_memory_high_watermark.absolute = 1MB\n"...), 0o600)) //nolint:gosec // the test's own file
	r.Start(tb)
}

// Take implements Broker.
func (r *RabbitMQ) Take(tb testing.TB) (all []amqp.Delivery) {
	tb.Helper()
	r.withChannel(tb, func(ch *amqp.Channel) {
		for {
			m, found, err := ch.Get(Queue, true)
			require.NoError(tb, err)
			if !found {
				return
			}
			all = append(all, m)
		}
	})
	return all
}

func (r *RabbitMQ) dial() (*amqp.Connection, error) {
	return amqp.DialConfig(r.URL(), amqp.Config{SASL: []amqp.Authentication{&amqp.PlainAuth{Username: User, Password: Password}}, Locale: "en_US"})
}

func (r *RabbitMQ) withChannel(tb testing.TB, do func(*amqp.Channel)) {
	tb.Helper()
	conn, err := r.dial()
	require.NoError(tb, err)
	defer func() { _ = conn.Close() }()
	ch, err := conn.Channel()
	require.NoError(tb, err)
	do(ch)
}
