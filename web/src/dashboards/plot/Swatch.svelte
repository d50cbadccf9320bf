<!-- A sample of a series: its line, or with `filled` its color. -->
<script lang="ts">
  import { css_color, type Style } from './colors.js';

  let { of, filled }: { of: Style; filled: boolean } = $props();
</script>

<svg width="20" height="10" aria-hidden="true">
  <path
    d="M0 5H20"
    fill="none"
    stroke={css_color(of.color)}
    stroke-width={filled ? 10 : 3}
    stroke-dasharray={filled ? undefined : of.dash.join(' ')} />
</svg>

<!-- prettier-ignore -->
<style>
  svg { flex: none; }
</style>
