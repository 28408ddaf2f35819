#!/bin/sh
set -e
git=$(git rev-parse --path-format=absolute --git-common-dir)
triggerd=$(realpath "$(command -v triggerd)")
exec bwrap --unshare-all --share-net --die-with-parent \
  --ro-bind /usr /usr --ro-bind /etc /etc --ro-bind-try /opt /opt \
  --ro-bind /bin /bin --ro-bind /lib /lib --ro-bind-try /lib64 /lib64 \
  --ro-bind-try /run/systemd/resolve /run/systemd/resolve \
  --proc /proc --dev /dev --tmpfs /tmp \
  --bind ~/agent-home ~ --bind "$PWD" "$PWD" \
  --ro-bind-try "$PWD/.git" "$PWD/.git" --ro-bind "$git" "$git" \
  --ro-bind "$triggerd" "$triggerd" \
  "$@"
