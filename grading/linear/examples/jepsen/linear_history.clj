(ns linear-history
  "A checker for Jepsen that runs the program `linear`: it explains a violation
  in the results, and draws it in linear.html beside them.

      :checker (linear-history/checker)
      :checker (linear-history/checker {:args [\"--nil-read\" \"absent\"]})

  Copy this file to src/. jepsen.independent works as with other checkers."
  (:require [clojure.java.io :as io]
            [clojure.java.shell :refer [sh]]
            [clojure.string :as str]
            [jepsen.checker :as checker]
            [jepsen.store :as store]))

(defn- write-history!
  "Writes one operation per line."
  [file history]
  (with-open [out (io/writer file)]
    (binding [*out* out, *print-length* nil, *print-level* nil]
      (doseq [op history]
        (prn (into {} op))))))

(defn checker
  "Options: :program, if it is not `linear` in the PATH; :args, more options of
  `linear explain`."
  ([] (checker {}))
  ([{:keys [program args] :or {program "linear"}}]
   (reify checker/Checker
     (check [_ test history opts]
       (let [path #(str (store/path! test (:subdirectory opts) %))
             file (path "linear.edn")
             html (path "linear.html")
             _    (write-history! file history)
             run  (apply sh program "explain"
                         (concat args ["--html" html file]))]
         {:valid?      (case (long (:exit run)) 0 true, 1 false, :unknown)
          :explanation (str/split-lines (str (:out run) (:err run)))})))))
