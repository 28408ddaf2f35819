# Run `make release`: scripts/release sets the versions, and prepares bin/release.
# All times are the commit's, so that the same commit makes the same files. They come from
# the script, because GoReleaser does not know the commit in a clone without a remote.
version: 2
project_name: triggerd

snapshot:
  version_template: "{{ .Env.PACKAGE_VERSION }}"

builds:
  - main: ./cmd/triggerd
    targets: [linux_amd64, linux_arm64, darwin_amd64, darwin_arm64]
    env: [CGO_ENABLED=0]
    flags: [-trimpath]
    ldflags: ["-s -w -X main.version={{ .Env.VERSION }}"]
    mod_timestamp: "{{ .Env.SOURCE_DATE_EPOCH }}"

archives:
  - name_template: "triggerd-{{ .Env.VERSION }}-{{ .Os }}-{{ .Arch }}"
    wrap_in_directory: true
    builds_info: &owned {owner: root, group: root, mtime: "{{ .Env.SOURCE_DATE }}"}
    files:
      - {src: bin/release/manual, dst: ".", info: *owned}

nfpms:
  - formats: [deb, rpm]
    file_name_template: "triggerd-{{ .Env.VERSION }}-{{ .Os }}-{{ .Arch }}"
    description: triggerd lets the users of your application attach durable triggers to their boards.
    homepage: https://github.com/triggerd/triggerd
    maintainer: The triggerd project
    license: Apache-2.0
    section: devel
    mtime: "{{ .Env.SOURCE_DATE }}"
    recommends: [ca-certificates]
    rpm: {buildhost: localhost}
    contents:
      - {src: bin/release/manual, dst: /usr/share/doc/triggerd, type: tree}
      - {src: bin/release/manual/LICENSE, dst: /usr/share/doc/triggerd/copyright, packager: deb}
      - {src: bin/release/manual/deploy/triggerd.service, dst: /usr/lib/systemd/system/triggerd.service}
      - {src: bin/release/manual/deploy/triggerd-runner@.service, dst: /usr/lib/systemd/user/triggerd-runner@.service}
      - {src: bin/release/manual/deploy/package/completion.bash, dst: /usr/share/bash-completion/completions/triggerd}
      - {src: bin/release/manual/deploy/package/completion.fish, dst: /usr/share/fish/vendor_completions.d/triggerd.fish}
      - {src: bin/release/manual/deploy/package/completion.zsh, dst: /usr/share/zsh/vendor-completions/_triggerd, packager: deb}
      - {src: bin/release/manual/deploy/package/completion.zsh, dst: /usr/share/zsh/site-functions/_triggerd, packager: rpm}
      - {dst: /etc/triggerd, type: dir, file_info: {mode: 0700}}
      - {src: bin/release/manual/deploy/package/triggerd.env, dst: /etc/triggerd/triggerd.env, type: "config|noreplace", file_info: {mode: 0600}}
    scripts:
      postinstall: deploy/package/postinstall
      preremove: deploy/package/preremove

checksum:
  name_template: SHA256SUMS
  extra_files:
    - glob: bin/release/*.tgz # the npm package

changelog:
  disable: true
