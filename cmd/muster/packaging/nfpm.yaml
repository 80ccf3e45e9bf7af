# The Debian package. build.sh runs nfpm at the top of the repository, and sets the variables.
name: muster
version: ${VERSION}
release: ${PACKAGE_RELEASE}
arch: ${ARCH}
section: database
priority: optional
maintainer: The Muster authors <maintainers@muster.invalid>
homepage: https://github.com/musterdb/muster
license: Apache-2.0
description: |-
  segmentation database
  Muster keeps contacts and all that they did in memory, counts and lists
  segments exactly, and tells other systems who enters and who leaves them.
depends: [passwd]
recommends: [ca-certificates]
umask: 0o022
scripts:
  postinstall: cmd/muster/packaging/debian/postinst
  preremove: cmd/muster/packaging/debian/prerm
  postremove: cmd/muster/packaging/debian/postrm
contents:
  - {src: "${STAGE}/muster", dst: /usr/bin/muster, expand: true, file_info: {mode: 0o755}}
  - {src: "${STAGE}/docs", dst: /usr/share/doc/muster/docs, type: tree, expand: true}
  - {src: cmd/muster/packaging/monitoring, dst: /usr/share/muster/monitoring, type: tree}
  - {src: README.md, dst: /usr/share/doc/muster/README.md}
  - {src: LICENSE, dst: /usr/share/doc/muster/copyright}
  - {src: cmd/muster/packaging/muster.conf, dst: /etc/muster/muster.conf, type: config|noreplace}
  - {src: cmd/muster/packaging/muster.service, dst: /usr/lib/systemd/system/muster.service}
  - {src: cmd/muster/packaging/completion/muster.bash, dst: /usr/share/bash-completion/completions/muster}
  - {src: cmd/muster/packaging/completion/muster.fish, dst: /usr/share/fish/vendor_completions.d/muster.fish}
  - {src: cmd/muster/packaging/completion/muster.zsh, dst: /usr/share/zsh/vendor-completions/_muster}
