package project

import (
	"archive/zip"
	"context"
	"encoding/xml"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/nesting"
)

var (
	gradleFiles = []string{"build.gradle", "build.gradle.kts", "settings.gradle", "settings.gradle.kts"}

	// mavenVerifies matches a POM that checks more after the phase test, or whose modules may need each other's packages.
	mavenVerifies    = lazyregexp.MustCompile(`<module>|<artifactId>[\w-]*(failsafe|checkstyle|spotless|spotbugs|pmd)`)
	mavenHome        = lazyregexp.MustCompile(`(?m)^Maven home: (.+)$`)
	wrapperURL       = lazyregexp.MustCompile(`(?m)^(?:distribution|wrapper)Url\s*=\s*(\S+)`)
	gradleRepository = lazyregexp.MustCompile(`\bmaven\s*(?:\(|\{[^{}]*?[uU]rl)[^"'\n]*["'](https?://[^"'$]+)`)
)

func (s *survey) mavenCommands() commands {
	pom := s.read("pom.xml")
	phase := "test"
	if mavenVerifies.MatchString(pom) {
		phase = "verify -Dgpg.skip" // many projects sign in that phase
	}
	return commands{test: s.wrapperOr("mvnw", "mvn") + " -B " + phase}
}

func (s *survey) gradleCommands() commands {
	return commands{test: s.wrapperOr("gradlew", "gradle") + " --no-daemon check"}
}

// wrapperOr returns the command that starts the project's wrapper, or else the installed program.
func (s *survey) wrapperOr(wrapper, program string) string {
	if os.Getenv("JAVA_HOME") == "" {
		s.need(call{"java"})
	}
	if !s.has(wrapper) {
		return program
	}
	if _, err := exec.LookPath(s.dir + "/" + wrapper); err != nil {
		return "bash " + wrapper
	}
	return "./" + wrapper
}

func (s *survey) mavenRegistries(ctx context.Context) {
	const settings = ".m2/settings.xml"
	s.share(mavenURLs, settings)
	mirrors := parseMaven(readText(filepath.Join(os.Getenv("HOME"), settings))).Mirrors
	var central []string
	if match := mavenHome.FindStringSubmatch(s.ask(ctx, nil, "mvn", "-B", "--version")); match != nil {
		global := readText(filepath.Join(match[1], "conf", "settings.xml"))
		s.allow(strings.Join(mavenURLs(global), " "))
		mirrors = append(mirrors, parseMaven(global).Mirrors...)
		central = mavenURLs(superPOM(match[1]))
	}
	switch {
	case slices.ContainsFunc(mirrors, mavenMirror.replacesCentral):
	case central == nil:
		s.noteUnknown("Maven")
	default:
		s.allow(strings.Join(central, " "))
	}
	s.allowFrom(mavenURLs, s.find("pom.xml")...)
	s.allowFrom(wrapperURLs, ".mvn/wrapper/maven-wrapper.properties")
}

// superPOM returns the POM in which an installation of Maven names its default repository.
func superPOM(home string) string {
	jars, _ := filepath.Glob(filepath.Join(home, "lib", "maven-model-builder*.jar"))
	if jars == nil {
		return ""
	}
	jar, err := zip.OpenReader(jars[0])
	if err != nil {
		return ""
	}
	defer func() { _ = jar.Close() }()
	pom, _ := fs.ReadFile(jar, "org/apache/maven/model/pom-4.0.0.xml")
	return string(pom)
}

// mavenFile is a POM, a settings.xml or a profile of either.
type mavenFile struct {
	Mirrors      []mavenMirror `xml:"mirrors>mirror"`
	Repositories []string      `xml:"repositories>repository>url"`
	Plugins      []string      `xml:"pluginRepositories>pluginRepository>url"`
	Profiles     []mavenFile   `xml:"profiles>profile"`
}

type mavenMirror struct {
	URL     string `xml:"url"`
	Of      string `xml:"mirrorOf"`
	Blocked bool   `xml:"blocked"`
}

func (m mavenMirror) replacesCentral() bool {
	return slices.Contains([]string{"*", "external:*", "central"}, strings.TrimSpace(m.Of))
}

func parseMaven(text string) (file mavenFile) {
	if nesting.CheckXML(mavenDecoder(text)) == nil {
		_ = mavenDecoder(text).Decode(&file) // Maven reports an invalid one
	}
	return file
}

func mavenDecoder(text string) *xml.Decoder {
	decoder := xml.NewDecoder(strings.NewReader(strings.ToValidUTF8(text, ""))) //nolint:gosec // it fills only plain fields
	decoder.Entity = xml.HTMLEntity
	decoder.CharsetReader = func(_ string, r io.Reader) (io.Reader, error) { return r, nil } // URLs are ASCII
	return decoder
}

func mavenURLs(text string) (urls []string) {
	file := parseMaven(text)
	for _, mirror := range file.Mirrors {
		if !mirror.Blocked {
			urls = append(urls, mirror.URL)
		}
	}
	for _, part := range append(file.Profiles, file) {
		urls = slices.Concat(urls, part.Repositories, part.Plugins)
	}
	return urls
}

func wrapperURLs(properties string) []string {
	return captures(wrapperURL)(strings.ReplaceAll(properties, `\:`, ":"))
}

func (s *survey) gradleRegistries(context.Context) {
	s.share(captures(gradleRepository), ".gradle/init.gradle")
	s.share(captures(gradleRepository), ".gradle/init.gradle.kts")
	s.allowFrom(captures(gradleRepository), gradleFiles...)
	s.allowFrom(wrapperURLs, "gradle/wrapper/gradle-wrapper.properties")
	s.noteUnknown("Gradle") // only running the build shows its repositories
}
