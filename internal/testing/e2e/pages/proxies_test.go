//go:build soak

package pages_test

import (
	"bytes"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/freeport"
)

// front is a real reverse proxy with one configuration.
type front struct {
	// command returns the proxy's command, which listens at address and keeps its files in dir.
	command func(t *testing.T, dir, address, config string) *exec.Cmd
	prefix  string
	// config is a configuration for a backend at 127.0.0.1:8080. Without it, file in deploy/ is used.
	config, file string
}

var fronts = map[string]front{
	"nginx":                {command: nginx, file: "nginx.conf"},
	"nginx-sub-path":       {command: nginx, file: "nginx.conf", prefix: "/triggerd"},
	"nginx-plain":          {command: nginx, config: "location / { proxy_pass http://127.0.0.1:8080; }"},
	"nginx-plain-slash":    {command: nginx, config: "location / { proxy_pass http://127.0.0.1:8080/; }"},
	"nginx-plain-strips":   {command: nginx, config: "location /tools/bots/ { proxy_pass http://127.0.0.1:8080/; }", prefix: "/tools/bots"},
	"apache":               {command: apache, file: "apache.conf"},
	"apache-sub-path":      {command: apache, file: "apache.conf", prefix: "/triggerd"},
	"apache-plain":         {command: apache, config: "ProxyPass / http://127.0.0.1:8080/"},
	"apache-plain-reverse": {command: apache, config: "ProxyPass /triggerd/ http://127.0.0.1:8080/\nProxyPassReverse /triggerd/ http://127.0.0.1:8080/", prefix: "/triggerd"},
}

// frontURLs has the public URL for each backend that has a proxy, so that a restarted server keeps its URL.
var frontURLs sync.Map

// A test whose name contains the name of a front runs behind it.
func init() {
	direct := publicURL
	publicURL = func(t *testing.T, backend string) string {
		if known, ok := frontURLs.Load(backend); ok {
			return known.(string)
		}
		for name := range strings.SplitSeq(t.Name(), "/") {
			if f, ok := fronts[name]; ok {
				address := f.start(t, backend)
				frontURLs.Store(backend, address)
				t.Cleanup(func() { frontURLs.Delete(backend) })
				return address
			}
		}
		return direct(t, backend)
	}
}

// start runs the proxy until the test ends, and returns the public URL. A file from deploy/ is changed only
// in the backend's port, and as its comment says for a sub-path.
func (f front) start(t *testing.T, backend string) string {
	t.Helper()
	config := f.config
	if f.file != "" {
		text, err := os.ReadFile("../../../../deploy/" + f.file)
		require.NoError(t, err)
		config = string(text)
	}
	if f.file != "" && f.prefix != "" {
		config = strings.Replace(config, "\nlocation / ", "\nlocation "+f.prefix+"/ ", 1)
		config = strings.Replace(config, "\nProxyPass / http://127.0.0.1:8080/ ", "\nProxyPass "+f.prefix+" http://127.0.0.1:8080"+f.prefix+" ", 1)
	}
	address := freeport.Address(t)
	serve(t, address, f.command(t, t.TempDir(), address, strings.ReplaceAll(config, "127.0.0.1:8080", backend)))
	return "http://" + address + f.prefix
}

// serve runs a server until the test ends, and waits until it listens at the address.
func serve(t *testing.T, address string, cmd *exec.Cmd) {
	t.Helper()
	var output bytes.Buffer
	cmd.Stdout = &output
	cmd.Stderr = &output
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // Apache signals its whole process group
	require.NoError(t, cmd.Start())
	t.Cleanup(func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM)
		_ = cmd.Wait()
		if t.Failed() {
			t.Logf("output of %s:\n%s", cmd.Path, &output)
		}
	})
	require.Eventually(t, func() bool {
		conn, err := net.Dial("tcp", address)
		return err == nil && conn.Close() == nil
	}, time.Minute, 20*time.Millisecond, "%s does not listen", cmd.Path)
}

// program finds a program, which may be in a directory that only root has in PATH.
func program(t *testing.T, name, debianPackage string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	if err != nil {
		path, err = exec.LookPath("/usr/sbin/" + name)
	}
	require.NoError(t, err, "this test needs %s (Debian: apt-get install %s)", name, debianPackage)
	return path
}

func write(t *testing.T, dir, name, text string) string {
	t.Helper()
	path := filepath.Join(dir, name)
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func nginx(t *testing.T, dir, address, config string) *exec.Cmd {
	t.Helper()
	return nginxWith(t, dir, address, "", config)
}

// nginxWith is nginx with further directives in the http block.
func nginxWith(t *testing.T, dir, address, upstreams, config string) *exec.Cmd {
	t.Helper()
	main := write(t, dir, "main.conf", fmt.Sprintf(`daemon off;
master_process off;
pid nginx.pid;
error_log stderr;
events {}
http {
    access_log off;
    client_body_temp_path body;
    proxy_temp_path proxy;
    fastcgi_temp_path fastcgi;
    scgi_temp_path scgi;
    uwsgi_temp_path uwsgi;
    %s
    server {
        listen %s;
        root empty;
        include %s;
    }
}
`, upstreams, address, write(t, dir, "triggerd.conf", config)))
	return exec.Command(program(t, "nginx", "nginx"), "-p", dir, "-c", main)
}

func apache(t *testing.T, dir, address, config string) *exec.Cmd {
	t.Helper()
	var modules strings.Builder
	for _, name := range []string{"mpm_event", "authz_core", "proxy", "proxy_http"} {
		fmt.Fprintf(&modules, "LoadModule %s_module /usr/lib/apache2/modules/mod_%[1]s.so\n", name)
	}
	main := write(t, dir, "main.conf", fmt.Sprintf(`%sServerName 127.0.0.1
Listen %s
PidFile apache.pid
DefaultRuntimeDir .
DocumentRoot .
ErrorLog "|/bin/cat"
User #65534
Group #65534
StartServers 1
<VirtualHost *>
    Include %s
</VirtualHost>
`, &modules, address, write(t, dir, "triggerd.conf", config)))
	return exec.Command(program(t, "apache2", "apache2-bin"), "-d", dir, "-f", main, "-DFOREGROUND")
}
