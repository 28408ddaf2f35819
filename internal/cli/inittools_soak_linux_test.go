//go:build soak

package cli

import (
	"crypto/sha512"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const (
	// namedRegistry exists only behind the proxy of serveByName. Tools use no proxy for an address on loopback.
	namedRegistry = "packages.example.com"
	// debianArtifacts has Maven's plugins and JUnit.
	debianArtifacts = "/usr/share/maven-repo"
	// trustInJava and javaDryRun make Java trust the registry. SSL_CERT_FILE only makes the store visible.
	trustInJava = "keytool -importcert -noprompt -file ~/registry.pem -storetype JKS -keystore ~/trusted.jks -storepass public; ln -s " + debianArtifacts + " ~/registry"
	javaDryRun  = `SSL_CERT_FILE=~/trusted.jks triggerd bots run --dry-run --sandbox-env "JAVA_TOOL_OPTIONS=-Djavax.net.ssl.trustStore=$HOME/trusted.jks"`
	javaTest    = `public class AppTest { @org.junit.Test public void home() { System.out.println("home is " + System.getProperty("user.home")); } }`
)

// serveByName serves a registry with HTTPS, behind a proxy of the user's that leads nowhere else.
func (sh *readerShell) serveByName(t *testing.T, files http.Handler) {
	t.Helper()
	registry := httptest.NewTLSServer(files)
	t.Cleanup(registry.Close)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		far, err := net.Dial("tcp", registry.Listener.Addr().String())
		if err != nil {
			return
		}
		defer func() { _ = far.Close() }()
		near, _, err := http.NewResponseController(w).Hijack()
		if err != nil {
			return
		}
		fmt.Fprint(near, "HTTP/1.1 200 OK\r\n\r\n")
		go func() {
			_, _ = io.Copy(near, far)
			_ = near.Close()
		}()
		_, _ = io.Copy(far, near)
	}))
	t.Cleanup(proxy.Close)
	sh.write(t, "registry.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: registry.Certificate().Raw})))
	sh.env = append(sh.env, "HTTPS_PROXY="+proxy.URL, "SSL_CERT_FILE="+sh.dir+"/registry.pem", "NODE_EXTRA_CA_CERTS="+sh.dir+"/registry.pem")
}

// workspaceProject has its only test in a module below the top.
func workspaceProject(t *testing.T) sampleProject {
	t.Helper()
	p := goProject(t)
	p.files = map[string]string{
		"go.work": "go 1.21\nuse (\n.\n./app\n)\n", "go.mod": "module top\ngo 1.21\n", "top.go": "package top\n",
		"app/go.mod": p.files["go.mod"], "app/app_test.go": p.files["app_test.go"],
	}
	p.prepare = "cd app; " + p.prepare
	p.byName = true
	return p
}

// corepackProject has to download its package manager, which scripts/install-corepack has put beside Corepack.
func corepackProject(t *testing.T) sampleProject {
	t.Helper()
	corepack, err := exec.LookPath("corepack")
	require.NoError(t, err)
	archives, _ := filepath.Glob(filepath.Join(corepack, "..", "..", "pnpm-*.tgz"))
	require.Len(t, archives, 1, "run `make soak PARTS=projects`")
	archive, err := os.ReadFile(archives[0])
	require.NoError(t, err)
	name := filepath.Base(archives[0])
	version := strings.TrimSuffix(strings.TrimPrefix(name, "pnpm-"), ".tgz")

	p := nodeProject()
	p.home["registry/pnpm/-/"+name] = string(archive)
	p.home["registry/pnpm/"+version] = `{"dist": {"tarball": "{URL}/pnpm/-/` + name + `"}}`
	p.home["registry/greet"] = `{"name": "greet", "dist-tags": {"latest": "1.0.0"},
		"versions": {"1.0.0": {"name": "greet", "version": "1.0.0", "dist": {"tarball": "{URL}/greet.tgz"}}}}`
	const manifest = `{"packageManager": "pnpm@%s+sha512.%x", "scripts": {"test": "node test.js"}, "dependencies": {"greet": "1.0.0"}}`
	p.files["package.json"] = fmt.Sprintf(manifest, version, sha512.Sum512(archive))
	p.files["test.js"] = `const server = require("http").createServer((_, response) => response.end(require("greet"))).listen(0, async () => {
		const get = async host => (await fetch("http://" + host + ":" + server.address().port)).text()
		console.log(await get("localhost"), await get("0.0.0.0"))
		server.close()
	})`
	p.byName = true
	return p
}

func mavenProject(t *testing.T) sampleProject {
	t.Helper()
	var plugins strings.Builder
	for _, name := range []string{"maven-resources-plugin", "maven-compiler-plugin", "maven-surefire-plugin"} {
		jars, _ := filepath.Glob(debianArtifacts + "/org/apache/maven/plugins/" + name + "/*/*.jar")
		require.NotEmpty(t, jars, "run `make soak PARTS=projects`")
		fmt.Fprintf(&plugins, "<plugin><artifactId>%s</artifactId><version>%s</version></plugin>", name, filepath.Base(filepath.Dir(jars[0])))
	}
	return sampleProject{
		files: map[string]string{
			"pom.xml": `<project><modelVersion>4.0.0</modelVersion><groupId>com.example</groupId><artifactId>app</artifactId><version>1</version>
				<properties><maven.compiler.release>11</maven.compiler.release></properties>
				<dependencies><dependency><groupId>junit</groupId><artifactId>junit</artifactId><version>4.13.2</version></dependency></dependencies>
				<build><plugins>` + plugins.String() + `</plugins></build></project>`,
			"src/test/java/AppTest.java": javaTest,
			".mvn/maven.config":          "--quiet\n", // Debian's artifacts have no checksums, and each gets a warning
		},
		home: map[string]string{
			".m2/settings.xml": "<settings><mirrors><mirror><id>own</id><mirrorOf>*</mirrorOf><url>{URL}</url></mirror></mirrors></settings>",
		},
		byName: true, prepare: trustInJava, dryRun: javaDryRun, passed: "home is /run/triggerd/home",
	}
}

func gradleProject() sampleProject {
	return sampleProject{
		files: map[string]string{
			"settings.gradle": "rootProject.name = 'app'\n",
			"build.gradle": `plugins { id 'java' }
				repositories { maven { url = 'https://` + namedRegistry + `' } }
				dependencies { testImplementation 'junit:junit:4.13.2' }
				test { testLogging.showStandardStreams = true }`,
			"src/test/java/AppTest.java": javaTest,
		},
		byName: true, prepare: trustInJava, dryRun: javaDryRun, passed: "home is /run/triggerd/home",
	}
}
