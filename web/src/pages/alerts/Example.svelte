<!-- An example CREATE ALERT statement and the command that loads it. -->
<script lang="ts">
  import Code from '../../parts/Code.svelte';
  import { command, kExample } from './example.js';
</script>

<details class="sql make">
  <summary class="b">New alert</summary>
  <Code text={`-- alerts.sql, then: ${command()}\n${kExample}`} label="How to create an alert" />
</details>
