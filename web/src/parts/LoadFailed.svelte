<!-- The notice for code that is downloaded on demand and did not arrive. -->
<script lang="ts"></script>

<p class="stop" role="alert">This part of the console could not be loaded. Check the connection and reload the page.</p>
