# The manual as a site: ./dev docs. The home page is README.md, and the navigation is its table under "Documentation".
site_name: Weir
site_dir: build/site
use_directory_urls: false
hooks: [tools/docs/hooks.py]
watch: [README.md, CHANGELOG.md, ARCHITECTURE.md, CONTRIBUTING.md]
theme:
  name: material
  custom_dir: tools/docs/theme
  font: false # the theme's fonts are on a CDN
  features: [navigation.top, search.highlight]
extra_css: [manual.css]
extra:
  generator: false
validation:
  nav:
    omitted_files: ignore # tools/docs/hooks.py checks the navigation, and adds linked files as pages outside it
plugins:
  - search:
      separator: '[\s\-,;:=/(){}\[\]"]+' # keeps the names of options and metrics whole
