<script lang="ts">
  import Code from '../../parts/Code.svelte';
  import Command from '../../parts/Command.svelte';
  import { command, kExample } from './example.js';
</script>

<div class="blank">
  <p>An alert sends a notification when its query returns a new row. Save this example as <code>alerts.sql</code>:</p>
  <Code text={kExample} label="Example" />
  <p>Load it into this node:</p>
  <Command text={command()} />
  <p class="muted">Or run the demo: <code>weir demo run</code></p>
</div>
