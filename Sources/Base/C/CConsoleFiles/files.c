#include "CConsoleFiles.h"

#include <string.h>

// The compiler puts the files into the program. Linters that do not know `#embed` skip the list.
static const struct {
  const char *path;
  const unsigned char *text;
} files[] = {
// clang-format off
#ifdef __has_embed
#pragma clang diagnostic ignored "-Wc23-extensions"
  {"console.css", (const unsigned char[]){
#embed "../../../Process/Console/Web/console.css" suffix(, 0)
  }},
  {"dom.js", (const unsigned char[]){
#embed "../../../Process/Console/Web/dom.js" suffix(, 0)
  }},
  {"format.js", (const unsigned char[]){
#embed "../../../Process/Console/Web/format.js" suffix(, 0)
  }},
  {"icon.svg", (const unsigned char[]){
#embed "../../../Process/Console/Web/icon.svg" suffix(, 0)
  }},
  {"index.html", (const unsigned char[]){
#embed "../../../Process/Console/Web/index.html" suffix(, 0)
  }},
  {"main.js", (const unsigned char[]){
#embed "../../../Process/Console/Web/main.js" suffix(, 0)
  }},
  {"pages/charts.js", (const unsigned char[]){
#embed "../../../Process/Console/Web/pages/charts.js" suffix(, 0)
  }},
  {"pages/events.js", (const unsigned char[]){
#embed "../../../Process/Console/Web/pages/events.js" suffix(, 0)
  }},
  {"pages/nodes.js", (const unsigned char[]){
#embed "../../../Process/Console/Web/pages/nodes.js" suffix(, 0)
  }},
  {"pages/overview.js", (const unsigned char[]){
#embed "../../../Process/Console/Web/pages/overview.js" suffix(, 0)
  }},
  {"pages/sessions.js", (const unsigned char[]){
#embed "../../../Process/Console/Web/pages/sessions.js" suffix(, 0)
  }},
  {"pages/statement.js", (const unsigned char[]){
#embed "../../../Process/Console/Web/pages/statement.js" suffix(, 0)
  }},
  {"pages/statements.js", (const unsigned char[]){
#embed "../../../Process/Console/Web/pages/statements.js" suffix(, 0)
  }},
  {"pages/table.js", (const unsigned char[]){
#embed "../../../Process/Console/Web/pages/table.js" suffix(, 0)
  }},
  {"pages/tables.js", (const unsigned char[]){
#embed "../../../Process/Console/Web/pages/tables.js" suffix(, 0)
  }},
  {"pages/work.js", (const unsigned char[]){
#embed "../../../Process/Console/Web/pages/work.js" suffix(, 0)
  }},
  {"parts/chart.js", (const unsigned char[]){
#embed "../../../Process/Console/Web/parts/chart.js" suffix(, 0)
  }},
  {"parts/columns.js", (const unsigned char[]){
#embed "../../../Process/Console/Web/parts/columns.js" suffix(, 0)
  }},
  {"parts/controls.js", (const unsigned char[]){
#embed "../../../Process/Console/Web/parts/controls.js" suffix(, 0)
  }},
  {"parts/findings.js", (const unsigned char[]){
#embed "../../../Process/Console/Web/parts/findings.js" suffix(, 0)
  }},
  {"parts/grid.js", (const unsigned char[]){
#embed "../../../Process/Console/Web/parts/grid.js" suffix(, 0)
  }},
  {"parts/header.js", (const unsigned char[]){
#embed "../../../Process/Console/Web/parts/header.js" suffix(, 0)
  }},
  {"parts/health.js", (const unsigned char[]){
#embed "../../../Process/Console/Web/parts/health.js" suffix(, 0)
  }},
  {"parts/history.js", (const unsigned char[]){
#embed "../../../Process/Console/Web/parts/history.js" suffix(, 0)
  }},
  {"parts/listing.js", (const unsigned char[]){
#embed "../../../Process/Console/Web/parts/listing.js" suffix(, 0)
  }},
  {"parts/panel.js", (const unsigned char[]){
#embed "../../../Process/Console/Web/parts/panel.js" suffix(, 0)
  }},
  {"parts/placement.js", (const unsigned char[]){
#embed "../../../Process/Console/Web/parts/placement.js" suffix(, 0)
  }},
  {"parts/waits.js", (const unsigned char[]){
#embed "../../../Process/Console/Web/parts/waits.js" suffix(, 0)
  }},
  {"parts/widgets.js", (const unsigned char[]){
#embed "../../../Process/Console/Web/parts/widgets.js" suffix(, 0)
  }},
  {"poll.js", (const unsigned char[]){
#embed "../../../Process/Console/Web/poll.js" suffix(, 0)
  }},
  {"route.js", (const unsigned char[]){
#embed "../../../Process/Console/Web/route.js" suffix(, 0)
  }},
  {"server.js", (const unsigned char[]){
#embed "../../../Process/Console/Web/server.js" suffix(, 0)
  }},
#endif
    // clang-format on
    {NULL, NULL},
};

const char *console_file(const char *path) {
  for (size_t i = 0; files[i].path != NULL; i++) {
    if (strcmp(files[i].path, path) == 0) return (const char *)files[i].text;
  }
  return NULL;
}
