package dev.samsa.kafka;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Path;
import java.time.Duration;

/** A lock among the JVMs that share a cache. The operating system releases it if a JVM dies. */
final class CacheLock implements Closeable {
  /** The lock is held for one rename, so its holder must be suspended if it takes this long. */
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final long POLL_INTERVAL_MS = 2;

  /** Null if the lock file cannot be opened. */
  private FileChannel channel;

  private CacheLock() {}

  /**
   * Waits for the lock. Returns without it after a timeout or an interrupt, or if the file cannot
   * be locked, because an unlocked cache is better than a failed start.
   */
  static CacheLock acquire(Path file) {
    CacheLock lock = new CacheLock();
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    try {
      lock.channel = FileChannel.open(file, CREATE, WRITE);
      while (!lock.tryLock() && System.nanoTime() - deadline < 0) {
        Thread.sleep(POLL_INTERVAL_MS);
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    } catch (IOException unsupported) {
      // The file belongs to another user, or the file system has no locks.
    }
    return lock;
  }

  private boolean tryLock() throws IOException {
    try {
      return channel.tryLock() != null;
    } catch (OverlappingFileLockException heldInThisJvm) {
      return false;
    }
  }

  @Override
  public void close() throws IOException {
    if (channel != null) {
      channel.close();
    }
  }
}
