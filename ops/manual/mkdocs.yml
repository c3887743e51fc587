# ops/manual/build adds the pages and the navigation.
site_name: Chappe manual
strict: true
# The package's copy is opened as files, where a folder has no index page.
use_directory_urls: false
# The themes of MkDocs can search only through a web server, and add megabytes of fonts.
theme:
  name: null
  custom_dir: theme
  locale: en
  include_search_page: true
  search_index_only: true
