package dev.samsa.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.net.URLConnection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Locates the two things that run the broker: Samsa's JavaScript and a Node binary. */
final class BundledRuntime {
  private static final String ROOT = "dev/samsa/kafka/";
  /** Keeps paths short, because Windows limits their length. */
  private static final int HASH_LENGTH = 16;

  private final ResourceCache cache;
  private final Map<String, String> environment;
  private final String target;

  BundledRuntime(ResourceCache cache, Map<String, String> environment, String target) {
    this.cache = cache;
    this.environment = environment;
    this.target = target;
  }

  /** Returns the runtime on this JVM's class path. */
  static BundledRuntime of(Map<String, String> environment) {
    ClassLoader loader = BundledRuntime.class.getClassLoader();
    Path temporary = Path.of(System.getProperty("java.io.tmpdir"));
    String target = targetOf(System.getProperty("os.name"), System.getProperty("os.arch"));
    ResourceCache cache = new ResourceCache(loader, environment, temporary);
    return new BundledRuntime(cache, environment, target);
  }

  /** Converts Java's names of a platform to Node's, such as linux-x64. */
  static String targetOf(String osName, String osArch) {
    String name = osName.toLowerCase(Locale.ROOT).split(" ")[0];
    String platform = Map.of("mac", "darwin", "windows", "win32").getOrDefault(name, name);
    Map<String, String> architectures = Map.of("amd64", "x64", "x86_64", "x64", "aarch64", "arm64");
    return platform + "-" + architectures.getOrDefault(osArch, osArch);
  }

  /** Returns the start of a command line that runs `samsa`. */
  List<String> command() {
    return List.of(node(), script().toString());
  }

  /**
   * Unpacks Samsa and returns the path of bin/samsa. The index, which bundle-runtime.mjs writes,
   * has the hash of the contents in its first line, and then the size and path of each file.
   */
  Path script() {
    List<String> index = text(ROOT + "runtime.index").lines().toList();
    List<ResourceCache.Entry> entries = new ArrayList<>();
    for (String line : index.subList(1, index.size())) {
      String[] fields = line.split(" ", 2);
      String resource = ROOT + "runtime/" + fields[1];
      entries.add(new ResourceCache.Entry(resource, fields[1], Long.parseLong(fields[0]), false));
    }
    String name = "runtime-" + index.getFirst().substring(0, HASH_LENGTH);
    return cache.unpack(name, entries).resolve("bin").resolve("samsa");
  }

  /** Returns SAMSA_NODE, or else the bundled Node for this platform, or else the PATH's Node. */
  String node() {
    String chosen = environment.getOrDefault("SAMSA_NODE", "");
    if (!chosen.isEmpty()) {
      return chosen;
    }
    String file = target.startsWith("win32-") ? "node.exe" : "node";
    String folder = ROOT + "node/" + target + "/";
    URL bundled = cache.find(folder + file);
    if (bundled == null) {
      return onPath(file).toString();
    }
    String name = "node-" + text(folder + "sha256").strip().substring(0, HASH_LENGTH);
    var entry = new ResourceCache.Entry(folder + file, file, sizeOf(bundled), true);
    return cache.unpack(name, List.of(entry)).resolve(file).toString();
  }

  private Path onPath(String file) {
    // Windows spells the variable "Path".
    String path = environment.getOrDefault("PATH", environment.getOrDefault("Path", ""));
    for (String directory : path.split(File.pathSeparator)) {
      // Unlike Path, File accepts the malformed entries that are common in a PATH.
      File candidate = new File(directory.replace("\"", ""), file);
      if (!directory.isEmpty() && candidate.isFile() && Files.isExecutable(candidate.toPath())) {
        return candidate.toPath().toAbsolutePath();
      }
    }
    throw new SamsaException(
        "Samsa needs Node.js 26 or newer, and found no " + file + " on the PATH. Use the "
            + "samsa-kafka jar with the classifier " + target + ", which includes Node.js, or "
            + "install Node.js, or set SAMSA_NODE to the path of a Node.js binary.");
  }

  private String text(String resource) {
    URL url = cache.find(resource);
    if (url == null) {
      throw new SamsaException(
          "The samsa-kafka jar is incomplete: " + resource + " is missing. Build the jar with "
              + "`mvn install` in sdks/java.");
    }
    try (InputStream in = url.openStream()) {
      return new String(in.readAllBytes(), UTF_8);
    } catch (IOException error) {
      throw new SamsaException("Cannot read " + url + ": " + error, error);
    }
  }

  private static long sizeOf(URL url) {
    try {
      URLConnection connection = url.openConnection();
      long size = connection.getContentLengthLong();
      // Asking for the size opens a file: URL.
      connection.getInputStream().close();
      return size;
    } catch (IOException error) {
      throw new SamsaException("Cannot read " + url + ": " + error, error);
    }
  }
}
