package dev.samsa.kafka;

import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Unpacks class path resources into a per-user cache, because Node cannot read them from a jar.
 *
 * <p>A directory's name includes a hash of its contents, and each file is renamed into place when
 * it is complete. JVMs that unpack at the same time therefore write identical files. They rename
 * under a lock, so that none replaces a file that another one's broker is already using. Every file
 * is checked at each start, which also repairs a partly deleted cache.
 */
final class ResourceCache {
  /** A resource to unpack. The path is relative and separated by slashes. */
  record Entry(String resource, String path, long size, boolean isExecutable) {}

  private static final String LOCK_FILE = ".lock";

  private final ClassLoader loader;
  private final Map<String, String> environment;
  private final Path temporaryDirectory;

  ResourceCache(ClassLoader loader, Map<String, String> environment, Path temporaryDirectory) {
    this.loader = loader;
    this.environment = environment;
    this.temporaryDirectory = temporaryDirectory.toAbsolutePath();
  }

  /** Returns the URL of a resource, or null if it is not on the class path. */
  URL find(String resource) {
    return loader.getResource(resource);
  }

  /** Returns a directory of this name that contains all the entries. */
  Path unpack(String name, List<Entry> entries) {
    List<String> failures = new ArrayList<>();
    Path cache = userCache();
    if (cache != null) {
      try {
        return fill(cache.resolve("samsa").resolve("java").resolve(name), entries);
      } catch (IOException error) {
        failures.add(cache + " (" + error + ")");
      }
    }
    try {
      return fill(privateTemporaryDirectory().resolve(name), entries);
    } catch (IOException error) {
      failures.add(temporaryDirectory + " (" + error + ")");
      throw new SamsaException(
          "Cannot unpack Samsa into " + String.join(" or ", failures) + ". Set XDG_CACHE_HOME to "
              + "a directory in which you can write and execute files.",
          error);
    }
  }

  /** Returns null for a user without a home directory, as with `docker run --user 12345`. */
  private Path userCache() {
    for (String variable : List.of("XDG_CACHE_HOME", "LOCALAPPDATA")) {
      Path directory = absolutePath(environment.getOrDefault(variable, ""));
      if (directory != null) {
        return directory;
      }
    }
    Path home = absolutePath(environment.getOrDefault("HOME", System.getProperty("user.home", "")));
    return home == null ? null : home.resolve(".cache");
  }

  /** Returns null if the path is relative or invalid, as a non-ASCII path is in the C locale. */
  private static Path absolutePath(String text) {
    try {
      Path path = Path.of(text);
      return path.isAbsolute() ? path : null;
    } catch (InvalidPathException invalid) {
      return null;
    }
  }

  /**
   * Returns a directory that other users cannot write to, because its files are executed. It has a
   * fixed name so that it can be reused, unless somebody else has taken that name.
   */
  private Path privateTemporaryDirectory() throws IOException {
    String user = System.getProperty("user.name", "").replaceAll("[^\\w.-]", "_");
    Path fixed = temporaryDirectory.resolve("samsa-java-" + user);
    if (!fixed.getFileSystem().supportedFileAttributeViews().contains("posix")) {
      // On Windows, each user has a separate temporary directory.
      return fixed;
    }
    Set<PosixFilePermission> ownerOnly = PosixFilePermissions.fromString("rwx------");
    try {
      return Files.createDirectory(fixed, PosixFilePermissions.asFileAttribute(ownerOnly));
    } catch (FileAlreadyExistsException exists) {
      Path fresh = Files.createTempDirectory(temporaryDirectory, "samsa-java-");
      PosixFileAttributes found =
          Files.readAttributes(fixed, PosixFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
      boolean isOurs = found.isDirectory() && found.owner().equals(Files.getOwner(fresh));
      if (!isOurs || !found.permissions().equals(ownerOnly)) {
        return fresh;
      }
      Files.delete(fresh);
      return fixed;
    }
  }

  private Path fill(Path directory, List<Entry> entries) throws IOException {
    for (Entry entry : entries) {
      Path file = directory.resolve(entry.path());
      if (!isComplete(file, entry)) {
        write(file, entry, directory.resolve(LOCK_FILE));
      }
    }
    return directory;
  }

  private static boolean isComplete(Path file, Entry entry) {
    try {
      // After `sudo mvn test`, the cache may contain files that only root can read.
      return Files.size(file) == entry.size()
          && Files.isReadable(file)
          && (!entry.isExecutable() || Files.isExecutable(file));
    } catch (IOException missing) {
      return false;
    }
  }

  private void write(Path file, Entry entry, Path lockFile) throws IOException {
    Files.createDirectories(file.getParent());
    Path partial = Files.createTempFile(file.getParent(), "partial-", ".tmp");
    try (InputStream in = loader.getResourceAsStream(entry.resource())) {
      if (in == null) {
        throw new SamsaException(
            "The samsa-kafka jar is incomplete: " + entry.resource() + " is missing. "
                + "Install the jar again.");
      }
      try (var out = Files.newOutputStream(partial)) {
        in.transferTo(out);
      }
      if (entry.isExecutable()
          && !(partial.toFile().setExecutable(true) && Files.isExecutable(partial))) {
        throw new IOException("the file system does not allow executable files");
      }
      CacheLock lock = CacheLock.acquire(lockFile);
      try (lock) {
        // Another JVM may have unpacked the file meanwhile, and its broker may be opening it.
        if (!isComplete(file, entry)) {
          Files.move(partial, file, StandardCopyOption.ATOMIC_MOVE);
        }
      }
    } catch (IOException error) {
      // Windows cannot replace a file that another JVM has just unpacked and is already using.
      if (!isComplete(file, entry)) {
        throw error;
      }
    } finally {
      Files.deleteIfExists(partial);
    }
  }
}
