# website.py adds the name, the navigation and the hooks.
use_directory_urls: false  # so that pages open from file://
strict: true
theme:
  name: material
  custom_dir: theme
  font: false  # fonts, like a repo_url, would cause network requests
  features: [navigation.tabs]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      primary: custom
      toggle: {icon: material/weather-night, name: Dark}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      primary: custom
      toggle: {icon: material/weather-sunny, name: Light}
extra: {generator: false}
extra_css: [look.css, course.css, home.css]
extra_javascript: [keyboard.js]
plugins:
  - search: {separator: '[\s\-,:;()*/]+'}  # rpc_gather is one word
markdown_extensions:
  - toc: {toc_depth: 3}
